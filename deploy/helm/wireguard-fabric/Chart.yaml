apiVersion: v2
name: wireguard-fabric
description: A WireGuard VPN with replicated managers and a peer on every node
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.27.0-0"
keywords: [wireguard, vpn, mesh]
