apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "kapacitor.name" . }}
  labels: {{- include "kapacitor.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "kapacitor.selector" . | nindent 6 }}
