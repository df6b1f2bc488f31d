# Restricts the managers' ingress and egress. Agents use the host network, to which network policies do not apply.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: manager
  namespace: wireguard-fabric
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fabric-manager
  policyTypes: [Ingress, Egress]
  ingress:
    # Allow any source: agents, probes and operators connect from node addresses. The API authenticates its clients.
    - ports:
        - port: rest
        - port: relay
          protocol: UDP
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: fabric-manager
      ports:
        - port: replication
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: fabric-manager
      ports:
        - port: rest
        - port: replication
    - ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
