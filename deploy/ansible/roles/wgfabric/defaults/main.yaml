# The URL of the APT repository built by dist/repository, and the path of its signing key on the control node. Leave the
# URL empty if APT can already find the package.
wgfabric_repository: ""
wgfabric_key: wgfabric.asc
# Add wireguard-go if the kernel lacks WireGuard. To pin a version, use "wgfabric=0.3.0". Peers can use
# wgfabric-agent instead, which needs no Java.
wgfabric_packages: [wgfabric]
wgfabric_managers: "{{ groups['fabric_managers'] }}"
wgfabric_name: "{{ inventory_hostname_short }}"
wgfabric_tags: []
# Options of "fabric server init", such as [--pool, 10.80.0.0/16].
wgfabric_init_options: []
# Additional environment variables for the unit, such as {FABRIC_JAVA_OPTS: -Xmx1g}.
wgfabric_environment: {}
# Set wgfabric_address on a manager to choose its advertised address. Default: ansible_host, or else its name.
