# Do not edit. Generated with: deploy/helm/render >deploy/kubernetes/manifests.yaml
---
# Source: wireguard-fabric/templates/agents.yaml
# Agents create interfaces on the host. They have their own namespace, so that the managers' can be restricted.
apiVersion: v1
kind: Namespace
metadata:
  name: wireguard-fabric-agents
  labels:
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
---
# Source: wireguard-fabric/templates/network-policy.yaml
# Restricts the managers' ingress and egress. Agents use the host network, to which network policies do not apply.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: manager
  namespace: wireguard-fabric
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: fabric-manager}
  policyTypes: [Ingress, Egress]
  ingress:
    # Allow any source: agents and operators connect from node or external addresses. The API authenticates its clients.
    - ports: [{port: 7443}, {port: 7443, protocol: UDP}]
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: fabric-manager}
      ports: [{port: 7800}]
  egress:
    - to:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: fabric-manager}
      ports: [{port: 7443}, {port: 7800}]
    - ports: [{port: 53}, {port: 53, protocol: UDP}]
    # The Kubernetes API server.
    - ports:
      - port: 443
      - port: 6443
      - port: 8443
    # OpenID Connect providers.
    - ports:
      - port: 443
      - port: 8443
---
# Source: wireguard-fabric/templates/managers.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: m
  namespace: wireguard-fabric
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: fabric-manager}
---
# Source: wireguard-fabric/templates/agents.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent
  namespace: wireguard-fabric-agents
automountServiceAccountToken: false
---
# Source: wireguard-fabric/templates/managers.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: manager
  namespace: wireguard-fabric
automountServiceAccountToken: false
---
# Source: wireguard-fabric/templates/agents.yaml
apiVersion: v1
kind: Secret
metadata:
  name: peer-token
  namespace: wireguard-fabric-agents
---
# Source: wireguard-fabric/templates/managers.yaml
apiVersion: v1
kind: Secret
metadata:
  name: manager-token
  namespace: wireguard-fabric
---
# Source: wireguard-fabric/templates/managers.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: manager-options
  namespace: wireguard-fabric
data:
  m-0: |
    --advertise m-0.m.wireguard-fabric.svc:7443
    --replication-host m-0.m.wireguard-fabric.svc
    --tls-san m-0.m.wireguard-fabric.svc,m.wireguard-fabric.svc,managers.wireguard-fabric.svc
    --tls-cert none
    --otlp-endpoint none
    --public-url none
    --trusted-proxies none
    --proxy-protocol-from none
  m-1: |
    --advertise m-1.m.wireguard-fabric.svc:7443
    --replication-host m-1.m.wireguard-fabric.svc
    --tls-san m-1.m.wireguard-fabric.svc,m.wireguard-fabric.svc,managers.wireguard-fabric.svc
    --tls-cert none
    --otlp-endpoint none
    --public-url none
    --trusted-proxies none
    --proxy-protocol-from none
  m-2: |
    --advertise m-2.m.wireguard-fabric.svc:7443
    --replication-host m-2.m.wireguard-fabric.svc
    --tls-san m-2.m.wireguard-fabric.svc,m.wireguard-fabric.svc,managers.wireguard-fabric.svc
    --tls-cert none
    --otlp-endpoint none
    --public-url none
    --trusted-proxies none
    --proxy-protocol-from none
---
# Source: wireguard-fabric/templates/agents.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: peer-token
  namespace: wireguard-fabric-agents
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [peer-token]
    verbs: [get, patch]
---
# Source: wireguard-fabric/templates/managers.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: manager-token
  namespace: wireguard-fabric
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [manager-token]
    verbs: [get, patch]
---
# Source: wireguard-fabric/templates/agents.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: peer-token
  namespace: wireguard-fabric-agents
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: peer-token}
subjects:
  - {kind: ServiceAccount, name: manager, namespace: wireguard-fabric}
---
# Source: wireguard-fabric/templates/managers.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: manager-token
  namespace: wireguard-fabric
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: manager-token}
subjects:
  - {kind: ServiceAccount, name: manager, namespace: wireguard-fabric}
---
# Source: wireguard-fabric/templates/services.yaml
# Gives each manager a DNS name, such as m-0.m. The name must resolve before the manager can become ready.
apiVersion: v1
kind: Service
metadata:
  name: m
  namespace: wireguard-fabric
  labels: {app.kubernetes.io/name: fabric-manager, app.kubernetes.io/component: discovery}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: fabric-manager}
  ports:
    - {name: rest, port: 7443, targetPort: rest}
    - {name: replication, port: 7800, targetPort: replication}
---
# Source: wireguard-fabric/templates/services.yaml
# Routes to any ready manager, for API clients and the web UI.
apiVersion: v1
kind: Service
metadata:
  name: managers
  namespace: wireguard-fabric
  labels: {app.kubernetes.io/name: fabric-manager}
spec:
  selector: {app.kubernetes.io/name: fabric-manager}
  ports:
    - {name: rest, port: 7443, targetPort: rest}
---
# Source: wireguard-fabric/templates/agents.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
  namespace: wireguard-fabric-agents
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
      automountServiceAccountToken: false
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - operator: Exists
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      containers:
        - name: agent
          image: wireguard-fabric/agent:0.3.0
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - {name: FABRIC_TOKEN_FILE, value: /run/token/token}
            - {name: FABRIC_WRITE_HOSTS, value: "yes"}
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
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 20m
              memory: 96Mi
          # Kubernetes grants added capabilities only to root. The container chowns its data directory, and then switches
          # to user 7443 without CHOWN, SETUID and SETGID.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, CHOWN, SETUID, SETGID, DAC_OVERRIDE]
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - {name: state, mountPath: /var/lib/fabric}
            - {name: tun, mountPath: /dev/net/tun}
            - {name: token, mountPath: /run/token, readOnly: true}
            - {name: sockets, mountPath: /run/wireguard}
            - {name: tmp, mountPath: /tmp}
            - {name: hosts, mountPath: /etc/hosts}
      volumes:
        # A replacement pod keeps the peer's identity.
        - name: state
          hostPath: {path: /var/lib/wireguard-fabric, type: DirectoryOrCreate}
        - name: tun
          hostPath: {path: /dev/net/tun, type: CharDevice}
        - name: token
          secret: {secretName: peer-token}
        - name: sockets
          emptyDir: {}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        - name: hosts
          hostPath: {path: /etc/hosts, type: File}
---
# Source: wireguard-fabric/templates/managers.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: m
  namespace: wireguard-fabric
  labels: {app.kubernetes.io/name: fabric-manager}
spec:
  serviceName: m
  replicas: 3
  # After a full outage no manager is ready until a quorum is running, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: fabric-manager}
  template:
    metadata:
      labels: {app.kubernetes.io/name: fabric-manager}
      annotations:
        kubectl.kubernetes.io/default-container: manager
        checksum/options: 11934cd7c0e8de6de114aac0250effd72822c815e84731ee4e8c1c0ee1d11abd
    spec:
      serviceAccountName: manager
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7443
        runAsGroup: 7443
        fsGroup: 7443
        # Applying fsGroup on every start would make the keys group-readable.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: fabric-manager}
      containers:
        - name: manager
          image: wireguard-fabric/manager:0.3.0
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          env:
            - name: FABRIC_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: FABRIC_FOUNDER, value: m-0}
            - {name: FABRIC_TOKEN_FILE, value: /run/token/token}
            - {name: FABRIC_TUNNEL, value: "no"}
            - {name: FABRIC_OPTIONS, value: "@/run/options/$(FABRIC_NAME)"}
            - name: FABRIC_INIT_OPTIONS
              value: ""
          ports:
            - {name: rest, containerPort: 7443}
            - {name: relay, containerPort: 7443, protocol: UDP}
            - {name: replication, containerPort: 7800}
          # A manager does not serve requests until it has joined and reached a quorum.
          startupProbe:
            httpGet: {path: /healthz, port: rest, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # Restarting a manager that has no leader does not help, so only readiness requires one.
          livenessProbe:
            httpGet: {path: /healthz, port: rest, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: rest, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 640Mi
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/fabric}
            - {name: options, mountPath: /run/options, readOnly: true}
            - {name: token, mountPath: /run/token, readOnly: true}
            - {name: tmp, mountPath: /tmp}
        - name: sync-secrets
          image: wireguard-fabric/manager:0.3.0
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args:
            - server
            - sync-secrets
            - --managers=3
            - --manager-token=wireguard-fabric/manager-token
            - --peer-token=wireguard-fabric-agents/peer-token
            - --ttl=24h
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 192Mi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/fabric, readOnly: true}
            - {name: service-account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      volumes:
        - name: options
          configMap: {name: manager-options}
        - name: token
          secret: {secretName: manager-token}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        # Only the sidecar, which listens on no port, gets access to the Kubernetes API.
        - name: service-account
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
