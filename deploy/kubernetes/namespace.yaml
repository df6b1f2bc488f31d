# Agents create interfaces on the host, which requires the Pod Security level "privileged".
apiVersion: v1
kind: Namespace
metadata:
  name: wireguard-fabric
  labels:
    pod-security.kubernetes.io/enforce: privileged
    pod-security.kubernetes.io/warn: privileged
