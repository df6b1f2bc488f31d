# The URL of the folder that dist/repository has made, and its wgfabric.asc on this side; empty if APT knows the package.
wgfabric_repository: ""
wgfabric_key: wgfabric.asc
# A kernel without WireGuard needs wireguard-go too. "wgfabric=0.2.0" names a version.
wgfabric_packages: [wgfabric]
wgfabric_managers: "{{ groups['fabric_managers'] }}"
wgfabric_name: "{{ inventory_hostname_short }}"
wgfabric_tags: []
# Options of "fabric server init", such as [--pool, 10.80.0.0/16].
wgfabric_init_options: []
# More variables for the unit, such as {FABRIC_JAVA_OPTS: -Xmx1g}.
wgfabric_environment: {}
# On a manager, wgfabric_address says where the others reach it; else that is its ansible_host, or its name.
