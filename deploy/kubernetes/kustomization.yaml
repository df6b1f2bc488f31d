apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - namespace.yaml
  - manifests.yaml
# deploy/images/build creates only local images. Push them to your registry and change newName.
images:
  - {name: wireguard-fabric/manager, newName: wireguard-fabric/manager}
  - {name: wireguard-fabric/agent, newName: wireguard-fabric/agent}
