{{- if not .Values.existingJoinSecret }}
{{- $name := printf "%s-join" (include "kapacitor.name" .) }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace $name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "kapacitor.labels" . | nindent 4 }}
data:
  join-secret: {{ dig "data" "join-secret" (randAlphaNum 43 | b64enc) $existing | quote }}
{{- end }}
