- name: WireGuard Fabric
  hosts: fabric_managers:fabric_peers
  become: true
  gather_facts: false
  any_errors_fatal: true
  roles: [wgfabric]
