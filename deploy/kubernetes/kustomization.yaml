apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: wireguard-fabric
resources:
  - namespace.yaml
  - managers.yaml
  - agents.yaml
  - network.yaml
# The names of the images. deploy/images/build leaves them on the machine that built them, so push them where nodes find
# them.
images:
  - name: wireguard-fabric/manager
    newTag: 0.2.0
  - name: wireguard-fabric/agent
    newTag: 0.2.0
