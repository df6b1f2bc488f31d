{{- if .Values.agent.enabled }}
{{- $namespace := include "fabric.agentNamespace" . }}
{{- $jwt := .Values.agent.serviceAccountToken }}
{{- if .Values.agent.createNamespace }}
# Agents create interfaces on the host. They have their own namespace, so that the managers' can be restricted.
apiVersion: v1
kind: Namespace
metadata:
  name: {{ $namespace }}
  labels:
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent
  namespace: {{ $namespace }}
automountServiceAccountToken: false
---
{{- if not $jwt.enabled }}
{{ include "fabric.syncedSecret" (list . $namespace "peer-token") }}
---
{{- end }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
  namespace: {{ $namespace }}
  labels: {app.kubernetes.io/name: fabric-agent}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: fabric-agent}
  # Gives an agent time to notice that it reaches neither relays nor peers, which stops a rollout at its node.
  minReadySeconds: 45
  template:
    metadata:
      labels: {app.kubernetes.io/name: fabric-agent}
    spec:
      serviceAccountName: agent
      {{- include "fabric.pod" (list . .Values.agent) | nindent 6 }}
      {{- if $jwt.enabled }}
      # Otherwise, the kubelet makes the token readable only by runAsUser.
      securityContext: {fsGroup: 7443}
      {{- end }}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      containers:
        - name: agent
          {{- include "fabric.image" (list . "agent") | nindent 10 }}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            {{- if $jwt.enabled }}
            - {name: FABRIC_ID_TOKEN_FILE, value: /run/token/token}
            - name: FABRIC_MANAGER
              value: managers.{{ .Release.Namespace }}.svc
            - name: FABRIC_PIN
              value: {{ required "agent.serviceAccountToken requires the pin from 'fabric token rules'; install a new cluster with agent.enabled=false first" $jwt.pin }}
            # A restarted container gets the same JWT, which admits no second node.
            - {name: FABRIC_KEEP_NODE, value: "yes"}
            {{- else }}
            - {name: FABRIC_TOKEN_FILE, value: /run/token/token}
            {{- end }}
            {{- if .Values.agent.hostsFile }}
            - {name: FABRIC_WRITE_HOSTS, value: "yes"}
            {{- end }}
            {{- with .Values.dns.clients }}
            - name: FABRIC_DNS_ADDRESS
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            - name: FABRIC_DNS_CLIENTS
              value: {{ join "," . | quote }}
            {{- end }}
            {{- with .Values.agent.env }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: wireguard, containerPort: 51820, protocol: UDP}
            - {name: spare, containerPort: 51821, protocol: UDP}
          livenessProbe:
            exec: {command: [health, live]}
            timeoutSeconds: 5
          readinessProbe:
            exec: {command: [health, ready]}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources: {{- toYaml .Values.agent.resources | nindent 12 }}
          # Kubernetes grants added capabilities only to root. The container chowns its data directory, and then switches
          # to user 7443 without CHOWN, SETUID and SETGID.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, CHOWN, SETUID, SETGID{{ if .Values.agent.hostsFile }}, DAC_OVERRIDE{{ end }}]
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: state, mountPath: /var/lib/fabric}
            - {name: tun, mountPath: /dev/net/tun}
            - {name: token, mountPath: /run/token, readOnly: true}
            - {name: sockets, mountPath: /run/wireguard}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.agent.hostsFile }}
            - {name: hosts, mountPath: /etc/hosts}
            {{- end }}
      volumes:
        # A replacement pod keeps the peer's identity.
        - name: state
          hostPath: {path: /var/lib/wireguard-fabric, type: DirectoryOrCreate}
        - name: tun
          hostPath: {path: /dev/net/tun, type: CharDevice}
        - name: token
          {{- if $jwt.enabled }}
          projected:
            sources:
              - serviceAccountToken:
                  path: token
                  audience: {{ quote $jwt.audience }}
                  # The minimum that Kubernetes allows.
                  expirationSeconds: 600
          {{- else }}
          secret: {secretName: peer-token}
          {{- end }}
        - name: sockets
          emptyDir: {}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        {{- if .Values.agent.hostsFile }}
        - name: hosts
          hostPath: {path: /etc/hosts, type: File}
        {{- end }}
{{- if .Values.dns.clients }}
---
apiVersion: v1
kind: Service
metadata:
  name: dns
  namespace: {{ $namespace }}
  labels: {app.kubernetes.io/name: fabric-agent}
spec:
  {{- with .Values.dns.clusterIP }}
  clusterIP: {{ quote . }}
  {{- end }}
  selector: {app.kubernetes.io/name: fabric-agent}
  ports:
    - {name: dns, port: 53, targetPort: 51818, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: 51818}
{{- end }}
{{- else if .Values.dns.clients }}
{{- fail "dns.clients requires agent.enabled, because the agents answer the queries" }}
{{- end }}
