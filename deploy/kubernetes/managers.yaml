# Three managers. m-0 bootstraps the cluster; the others wait for the Secret "manager-token". See README.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: manager
  namespace: wireguard-fabric
automountServiceAccountToken: false
---
# Gives each manager a DNS name, such as m-0.m. The name must resolve before the manager can become ready.
apiVersion: v1
kind: Service
metadata:
  name: m
  namespace: wireguard-fabric
  labels:
    app.kubernetes.io/name: fabric-manager
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: fabric-manager
  ports:
    - name: rest
      port: 7443
      targetPort: rest
    - name: replication
      port: 7800
      targetPort: replication
---
# Routes to any ready manager, for the CLI, the web UI and Prometheus.
apiVersion: v1
kind: Service
metadata:
  name: managers
  namespace: wireguard-fabric
  labels:
    app.kubernetes.io/name: fabric-manager
spec:
  selector:
    app.kubernetes.io/name: fabric-manager
  ports:
    - name: rest
      port: 7443
      targetPort: rest
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: m
  namespace: wireguard-fabric
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: fabric-manager
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: m
  namespace: wireguard-fabric
  labels:
    app.kubernetes.io/name: fabric-manager
spec:
  serviceName: m
  replicas: 3
  # After a full outage no manager is ready until a quorum is running, so the pods must start in parallel.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: fabric-manager
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fabric-manager
    spec:
      serviceAccountName: manager
      automountServiceAccountToken: false
      # Service variables such as MANAGERS_PORT are not used.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 7443
        runAsGroup: 7443
        fsGroup: 7443
        # Applying fsGroup on every start would make the keys group-readable.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: fabric-manager
      containers:
        - name: manager
          image: wireguard-fabric/manager
          env:
            - name: FABRIC_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: FABRIC_ADVERTISE
              value: $(FABRIC_NAME).m.wireguard-fabric.svc
            - name: FABRIC_FOUNDER
              value: m-0
            - name: FABRIC_TOKEN_FILE
              value: /run/token/token
            - name: FABRIC_TUNNEL
              value: "no"
          ports:
            - name: rest
              containerPort: 7443
            - name: relay
              containerPort: 7443
              protocol: UDP
            - name: replication
              containerPort: 7800
          # A new manager does not serve requests until it has received its token and joined.
          startupProbe:
            httpGet:
              path: /healthz
              port: rest
              scheme: HTTPS
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet:
              path: /healthz
              port: rest
              scheme: HTTPS
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: rest
              scheme: HTTPS
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
            limits:
              memory: 640Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/fabric
            - name: token
              mountPath: /run/token
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: token
          secret:
            secretName: manager-token
            # No token exists until m-0 has bootstrapped the cluster.
            optional: true
        - name: tmp
          emptyDir:
            medium: Memory
            sizeLimit: 16Mi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
