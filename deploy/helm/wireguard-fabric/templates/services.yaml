# Gives each manager a DNS name, such as m-0.m. The name must resolve before the manager can become ready.
apiVersion: v1
kind: Service
metadata:
  name: m
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: fabric-manager, app.kubernetes.io/component: discovery}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: fabric-manager}
  ports:
    - {name: rest, port: 7443, targetPort: rest}
    - {name: replication, port: 7800, targetPort: replication}
---
# Routes to any ready manager, for API clients and the web UI.
apiVersion: v1
kind: Service
metadata:
  name: managers
  namespace: {{ .Release.Namespace }}
  labels: {app.kubernetes.io/name: fabric-manager}
spec:
  selector: {app.kubernetes.io/name: fabric-manager}
  ports:
    - {name: rest, port: 7443, targetPort: rest}
{{- range $i, $manager := .Values.external.managers }}
---
# Two peers must be able to choose the same relay, so each manager has its own address.
apiVersion: v1
kind: Service
metadata:
  name: m-{{ $i }}
  namespace: {{ $.Release.Namespace }}
  labels: {app.kubernetes.io/name: fabric-manager}
  {{- with $manager.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $.Values.external.type }}
  externalTrafficPolicy: {{ $.Values.external.trafficPolicy }}
  # A manager without a quorum still relays traffic.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: m-{{ $i }}
  ports:
    {{- range $name, $protocol := dict "rest" "TCP" "relay" "UDP" }}
    - name: {{ $name }}
      protocol: {{ $protocol }}
      port: {{ $manager.port | default 7443 }}
      targetPort: 7443
      {{- if eq $.Values.external.type "NodePort" }}
      nodePort: {{ required "external.type NodePort requires a port for each of external.managers" $manager.port }}
      {{- end }}
    {{- end }}
{{- end }}
