# Runs a peer on every node, with its WireGuard interface in the host network.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: agent
  namespace: wireguard-fabric
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: agent
  namespace: wireguard-fabric
  labels:
    app.kubernetes.io/name: fabric-agent
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: fabric-agent
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fabric-agent
    spec:
      serviceAccountName: agent
      automountServiceAccountToken: false
      enableServiceLinks: false
      hostNetwork: true
      # Managers are addressed by cluster DNS names.
      dnsPolicy: ClusterFirstWithHostNet
      # Run on every node, including tainted ones.
      tolerations:
        - operator: Exists
      containers:
        - name: agent
          image: wireguard-fabric/agent
          env:
            - name: FABRIC_TOKEN_FILE
              value: /run/token/token
          ports:
            - name: wireguard
              containerPort: 51820
              hostPort: 51820
              protocol: UDP
            - name: spare
              containerPort: 51821
              hostPort: 51821
              protocol: UDP
          # Like the image's health check, the probes test whether the interface is up.
          startupProbe:
            exec:
              command: [/bin/sh, -c, 'test -n "$(ip -o link show up dev wgf0 2>&1)"']
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            exec:
              command: [/bin/sh, -c, 'test -n "$(ip -o link show up dev wgf0 2>&1)"']
            periodSeconds: 30
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 20m
              memory: 96Mi
            limits:
              memory: 192Mi
          # The container starts as root, chowns its data directory, and switches to user 7443 with only NET_ADMIN.
          # Kubernetes does not grant added capabilities to a process that starts as non-root.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, CHOWN, SETUID, SETGID]
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            - name: state
              mountPath: /var/lib/fabric
            - name: tun
              mountPath: /dev/net/tun
            - name: token
              mountPath: /run/token
              readOnly: true
            - name: sockets
              mountPath: /run/wireguard
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: state
          hostPath:
            path: /var/lib/wireguard-fabric
            type: DirectoryOrCreate
        - name: tun
          hostPath:
            path: /dev/net/tun
            type: CharDevice
        - name: token
          secret:
            secretName: peer-token
            # A node that has joined needs no token.
            optional: true
        - name: sockets
          emptyDir: {}
        - name: tmp
          emptyDir:
            medium: Memory
            sizeLimit: 16Mi
