{{- $name := include "kapacitor.name" . }}
{{- $folders := include "kapacitor.folders" . | splitList " " }}
{{- range $path, $_ := .Values.definitions }}
{{- if not (has (dir $path | replace "." "load") $folders) }}
{{- fail (printf "definitions: %s must be directly in one of these folders: %s" $path (rest $folders | join ", ")) }}
{{- end }}
{{- end }}
{{- range $folder, $_ := .Values.existingConfigMaps }}
{{- if not (has $folder $folders) }}
{{- fail (printf "existingConfigMaps: %s is not one of: %s" $folder (join ", " $folders)) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "kapacitor.labels" . | nindent 4 }}
data:
  kapacitor.conf: | {{- toToml .Values.config | nindent 4 }}
{{- range $folder := $folders }}
{{- if not (hasKey $.Values.existingConfigMaps $folder) }}
{{- $files := dict }}
{{- range $path, $content := $.Values.definitions }}
{{- if eq (dir $path | replace "." "load") $folder }}
{{- $_ := set $files (base $path) (ternary $content (toYaml $content) (kindIs "string" $content)) }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-{{ $folder }}
  labels: {{- include "kapacitor.labels" $ | nindent 4 }}
data: {{- toYaml $files | nindent 2 }}
{{- end }}
{{- end }}
