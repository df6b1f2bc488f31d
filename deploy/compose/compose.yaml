# Three managers and three peers on one machine; see README.md. Neither this file nor the containers' environment
# contains secrets: the "tokens" service writes join tokens to volumes that are mounted only where needed.

x-node: &node
  restart: on-failure
  cap_add: [NET_ADMIN]
  devices: ["/dev/net/tun"]
  # Required for IPv6 in the overlay and for relaying. A container cannot set these itself.
  sysctls:
    net.ipv4.ip_forward: 1
    net.ipv4.conf.all.rp_filter: 2
    net.ipv6.conf.all.disable_ipv6: 0
    net.ipv6.conf.default.disable_ipv6: 0
    net.ipv6.conf.all.forwarding: 1

x-manager: &manager
  <<: *node
  image: wireguard-fabric/manager

services:
  m1:
    <<: *manager
    hostname: m1
    volumes: ["m1:/var/lib/fabric"]
    networks: {underlay: {ipv4_address: 10.217.0.11}}

  m2:
    <<: *manager
    hostname: m2
    environment: {FABRIC_TOKEN_FILE: /run/token/manager}
    volumes: ["m2:/var/lib/fabric", "manager-token:/run/token:ro"]
    networks: {underlay: {ipv4_address: 10.217.0.12}}
    depends_on: {tokens: {condition: service_completed_successfully}}

  m3:
    <<: *manager
    hostname: m3
    environment: {FABRIC_TOKEN_FILE: /run/token/manager}
    volumes: ["m3:/var/lib/fabric", "manager-token:/run/token:ro"]
    networks: {underlay: {ipv4_address: 10.217.0.13}}
    depends_on: {tokens: {condition: service_completed_successfully}}

  # Creates new join tokens on each start, using the credential in the first manager's volume.
  tokens:
    image: wireguard-fabric/manager
    entrypoint: ["/bin/sh", "/tokens"]
    volumes:
      - "./tokens:/tokens:ro"
      - "m1:/var/lib/fabric:ro"
      - "manager-token:/run/manager"
      - "peer-token:/run/peer"
    networks: [underlay]
    depends_on: [m1]

  peer:
    <<: *node
    image: wireguard-fabric/agent
    scale: 3
    environment: {FABRIC_TOKEN_FILE: /run/token/peer}
    volumes: ["peer-token:/run/token:ro"]
    networks: [underlay]
    depends_on: {tokens: {condition: service_completed_successfully}}

networks:
  underlay:
    ipam: {config: [{subnet: 10.217.0.0/24, ip_range: 10.217.0.128/25}]}

volumes:
  m1:
  m2:
  m3:
  manager-token:
  peer-token:
