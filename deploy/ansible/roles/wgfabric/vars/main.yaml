wgfabric_is_manager: "{{ inventory_hostname in wgfabric_managers }}"
wgfabric_unit: "fabric-{{ 'manager' if wgfabric_is_manager else 'agent' }}"
# Each host gets its own order, because a node stays with the first manager that it reaches.
wgfabric_addresses: >-
  {% for name in (wgfabric_managers if wgfabric_is_manager else wgfabric_managers | shuffle(seed=inventory_hostname)) %}{{ hostvars[name].wgfabric_address | default(hostvars[name].ansible_host) | default(name) }}{{
  '' if loop.last else ',' }}{% endfor %}
wgfabric_own_address: "{{ wgfabric_address | default(ansible_host) }}"
wgfabric_ready: "{{ ['fabric', 'status'] if wgfabric_is_manager else ['fabric', 'peer', 'status'] }}"
