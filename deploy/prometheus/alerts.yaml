# Alerting rules for the scrape job "fabric". Each alert links to its section of docs/runbook/monitoring.md.
# Test them with `promtool test rules alerts.test.yaml`.
groups:
  - name: fabric
    interval: 30s
    rules:
      # Keeps the name of a manager for as long as it is a target, even while it cannot be scraped.
      - record: instance:fabric_manager_info:last
        expr: fabric_manager_info or on (job, instance) (instance:fabric_manager_info:last and on (job, instance) up)

      # A manager that is cut off from the majority mistakes healthy and removed nodes for offline ones.
      - record: instance:fabric_raft_leader_known:isolated
        expr: fabric_raft_leader_known == 0 and on (job) fabric_raft_leader_known == 1

      # A node is down only if all remaining managers agree.
      - record: node:fabric_node_up:max
        expr: >-
          max by (job, node, functions)
          (fabric_node_up unless on (job, instance) instance:fabric_raft_leader_known:isolated)

      - record: job:fabric_mass_failure:min
        expr: min by (job) (fabric_mass_failure unless on (job, instance) instance:fabric_raft_leader_known:isolated)

      # The netmap alerts do not use this rule: a compromised manager could isolate the one that detects it.
      - record: node:fabric_node_condition:max
        expr: >-
          max by (job, node, condition)
          (fabric_node_condition unless on (job, instance) instance:fabric_raft_leader_known:isolated)

      - alert: FabricManagerDown
        expr: >-
          (up{job="fabric"} == 0) * on (job, instance) group_left (node) instance:fabric_manager_info:last
          or on (job, instance) up{job="fabric"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Cannot scrape manager {{ with $labels.node }}{{ . }} at {{ end }}{{ $labels.instance }}'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'

      - alert: FabricAllManagersDown
        expr: max by (job) (up{job="fabric"}) == 0 or absent(up{job="fabric"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Cannot scrape any manager, so no node is monitored'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'

      - alert: FabricNoLeader
        expr: max by (job) (fabric_raft_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The cluster has no leader: writes fail, but existing tunnels are unaffected'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#no-leader'

      - alert: FabricQuorumAtRisk
        expr: fabric_raft_voters >= 3 and fabric_raft_voters_connected == floor(fabric_raft_voters / 2) + 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Manager {{ $labels.instance }} will lose quorum if one more manager fails'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'

      - alert: FabricElections
        expr: changes(fabric_raft_term[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: 'Frequent leader elections: {{ $value }} in 10 minutes'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#no-leader'

      - alert: FabricReplicaBehind
        expr: max by (job) (fabric_raft_commit_index) - on (job) group_right fabric_raft_applied_index > 1000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} is {{ $value }} Raft log entries behind'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#replica-behind'

      - alert: FabricClockSkew
        expr: abs(fabric_clock_offset_seconds) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off from the other managers'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#clock-skew'

      - alert: FabricStateTimeSkew
        expr: max by (job) (fabric_state_time_skew_seconds) > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Cluster time is {{ $value | humanizeDuration }} ahead, so nothing expires'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#clock-skew'

      - alert: FabricSlowDisk
        expr: >-
          histogram_quantile(0.9, sum by (job, instance, le) (rate(fabric_raft_write_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Slow disk on {{ $labels.instance }}: p90 Raft log write latency is {{ $value | humanizeDuration }}'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#slow-disk'

      - alert: FabricUsersUnconfirmed
        expr: max by (job) (fabric_users_unconfirmed) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The identity provider does not confirm {{ $value }} users, who will lose access'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#users-unconfirmed'

      - alert: FabricDevicesExpiring
        expr: max by (job) (fabric_devices_expiring) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} devices will lose access unless their owners renew them'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#devices-expiring'

      - alert: FabricLogExportFailing
        expr: fabric_otlp_failing == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} cannot export audit entries and flow records'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#log-export-failing'

      - alert: FabricLogExportIncomplete
        expr: increase(fabric_otlp_losses_total[30m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} has lost records from the log export'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#log-export-failing'

      - alert: FabricSnapshotFailed
        expr: increase(fabric_raft_snapshot_failures_total[30m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Manager {{ $labels.instance }} cannot write a snapshot: its Raft log will grow until the disk is full'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#snapshot-failed'

      - alert: FabricInfrastructureNodeDown
        expr: node:fabric_node_up:max{functions!="peer"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} ({{ $labels.functions }}) is down'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'

      - alert: FabricNodeDown
        expr: >-
          node:fabric_node_up:max{functions="peer"} == 0
          unless on (job, node) node:fabric_node_condition:max{condition="tunnel_down"} == 1
          unless on (job) job:fabric_mass_failure:min == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} is down'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'

      - alert: FabricMassFailure
        expr: job:fabric_mass_failure:min == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'More than a fifth of the nodes are silent'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'

      - alert: FabricTunnelDown
        expr: max by (job, node) (node:fabric_node_condition:max{condition="tunnel_down"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} is running but cannot pass traffic'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'

      - alert: FabricSubnetUnreachable
        expr: max by (job, node) (node:fabric_node_condition:max{condition="subnet_unreachable"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Subnet router {{ $labels.node }} has lost the link to its subnet'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'

      - alert: FabricNodesUnfiltered
        expr: max by (job, node) (node:fabric_node_condition:max{condition="unfiltered"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} cannot enforce the access policy'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#access-policy-not-enforced'

      - alert: FabricReconcileFailing
        expr: max by (job, node) (node:fabric_node_condition:max{condition="reconcile_failing"}) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} cannot apply its configuration'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#configuration-not-applied'

      - alert: FabricNetmapRejected
        expr: max by (job, node) (fabric_node_condition{condition="netmap_rejected"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} rejected a netmap'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'

      - alert: FabricNetmapDrift
        expr: max by (job, node) (fabric_node_condition{condition="netmap_drift"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'The netmap of node {{ $labels.node }} differs from the cluster state'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'

      - alert: FabricKeyRotationSlow
        expr: max by (job, node) (node:fabric_node_condition:max{condition="key_rotating"}) == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: 'The key rotation of node {{ $labels.node }} is taking more than 3 minutes'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#key-rotation-slow-or-aborted'

      - alert: FabricKeyRotationAborted
        expr: max by (job) (increase(fabric_key_rotation_seconds_count{outcome="aborted"}[30m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A key rotation was aborted before the key was replaced'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#key-rotation-slow-or-aborted'

      - alert: FabricUnauthorizedReplication
        expr: increase(fabric_replication_rejections_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} is dropping replication messages from an unauthorized sender'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#rejected-requests'

      - alert: FabricJoinsRejected
        expr: sum by (job) (increase(fabric_joins_total{outcome="rejected"}[10m])) > 20
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanize }} joins were rejected in 10 minutes'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#rejected-requests'

      - alert: FabricConnectionsDropped
        expr: increase(fabric_connections_dropped_total[10m]) > 100
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} is closing slow or excess connections'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#rejected-requests'

      - alert: FabricSlowJoins
        expr: histogram_quantile(0.99, sum by (job, le) (rate(fabric_join_seconds_bucket[5m]))) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Slow joins: p99 latency is {{ $value | humanizeDuration }}'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-overloaded'

      - alert: FabricMemory
        expr: >-
          sum by (job, instance) (jvm_memory_used_bytes{job="fabric",area="heap"})
          / sum by (job, instance) (jvm_memory_max_bytes{job="fabric",area="heap"} > 0) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The JVM heap of {{ $labels.instance }} is {{ $value | humanizePercentage }} full'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-overloaded'

      - alert: FabricInternalErrors
        expr: increase(fabric_http_rejections_total{reason="internal"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} failed a request with an internal error'
          runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-overloaded'
