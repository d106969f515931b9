{{- /*
Only a new installation gets the recommended settings, so that an upgrade changes no behaviour. Release.IsInstall is not enough: it is also true
for a reinstallation on old volumes, and in every "helm template", where lookup returns nothing.
*/}}
{{- if and .Release.IsInstall (not (hasKey .Values.config "defaults")) }}
{{- $name := include "kapacitor.name" . }}
{{- $claims := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
{{- $isNew := not (empty $claims) }}
{{- range $claims.items }}
{{- if regexMatch (printf "^data-%s-[0-9]+$" $name) .metadata.name }}{{ $isNew = false }}{{ end }}
{{- end }}
{{- if $isNew }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-defaults
  labels: {{- include "kapacitor.labels" . | nindent 4 }}
  annotations:
    # Like the volumes, it outlasts upgrades and an uninstallation.
    helm.sh/resource-policy: keep
data:
  KAPACITOR_DEFAULTS: "1.10"
{{- end }}
{{- end }}
