{{- if .Values.serviceMonitor.enabled }}
{{ include "fabric.syncedSecret" (list . .Release.Namespace "metrics-credential") }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: managers
  namespace: {{ .Release.Namespace }}
  {{- with .Values.serviceMonitor.labels }}
  labels: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: fabric-manager, app.kubernetes.io/component: discovery}
  endpoints:
    - port: rest
      scheme: https
      interval: {{ .Values.serviceMonitor.interval }}
      authorization:
        credentials: {name: metrics-credential, key: credential}
      tlsConfig:
        serverName: {{ include "fabric.managerDomain" . }}
        ca:
          secret: {name: metrics-credential, key: ca.crt}
      relabelings:
        # The alert rules select this job.
        - {action: replace, targetLabel: job, replacement: fabric}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
