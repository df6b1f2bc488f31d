apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: wireguard-fabric
resources:
  - namespace.yaml
  - managers.yaml
  - agents.yaml
  - network.yaml
# deploy/images/build creates only local images. Push them to your registry and set newName.
images:
  - name: wireguard-fabric/manager
    newTag: 0.2.0
  - name: wireguard-fabric/agent
    newTag: 0.2.0
