# Alerting rules for the managers. Each alert links to its section of docs/runbook/monitoring.md.
# Test them with `promtool test rules alerts.test.yaml`.
groups:
  - name: fabric
    rules:
      - alert: FabricManagerDown
        expr: up{job="fabric"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} is down'
          runbook: 'docs/runbook/monitoring.md#manager-down'

      - alert: FabricNoLeader
        expr: max by (job) (fabric_raft_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: 'The cluster has no leader: writes fail, but existing tunnels are unaffected'
          runbook: 'docs/runbook/monitoring.md#no-leader'

      - alert: FabricQuorumAtRisk
        expr: fabric_raft_voters >= 3 and fabric_raft_voters_connected == floor(fabric_raft_voters / 2) + 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Manager {{ $labels.instance }} will lose quorum if one more manager fails'
          runbook: 'docs/runbook/monitoring.md#manager-down'

      - alert: FabricElections
        expr: changes(fabric_raft_term[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: 'Frequent leader elections: {{ $value }} in 10 minutes'
          runbook: 'docs/runbook/monitoring.md#no-leader'

      - alert: FabricReplicaBehind
        expr: max by (job) (fabric_raft_commit_index) - on (job) group_right fabric_raft_applied_index > 1000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} is {{ $value }} Raft log entries behind'
          runbook: 'docs/runbook/monitoring.md#replica-behind'

      - alert: FabricClockSkew
        expr: abs(fabric_clock_offset_seconds) > 5
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off from the other managers'
          runbook: 'docs/runbook/monitoring.md#clock-skew'

      - alert: FabricStateTimeSkew
        expr: max by (job) (fabric_state_time_skew_seconds) > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Cluster time is {{ $value | humanizeDuration }} ahead, so nothing expires'
          runbook: 'docs/runbook/monitoring.md#clock-skew'

      - alert: FabricSlowDisk
        expr: >-
          histogram_quantile(0.9, sum by (job, instance, le) (rate(fabric_raft_write_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Slow disk on {{ $labels.instance }}: p90 Raft log write latency is {{ $value | humanizeDuration }}'
          runbook: 'docs/runbook/monitoring.md#slow-disk'

      - alert: FabricSnapshotFailed
        expr: increase(fabric_raft_snapshot_failures_total[30m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Manager {{ $labels.instance }} cannot write a snapshot: its Raft log will grow until the disk is full'
          runbook: 'docs/runbook/monitoring.md#snapshot-failed'

      - alert: FabricNodesOffline
        expr: >-
          max by (job) (fabric_nodes{status="offline"})
          / ignoring (status) sum by (job) (max by (job, status) (fabric_nodes)) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the nodes are offline'
          runbook: 'docs/runbook/monitoring.md#nodes-offline'

      - alert: FabricTunnelDown
        expr: max by (job) (fabric_nodes_tunnel_down) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} nodes are running but cannot pass traffic'
          runbook: 'docs/runbook/monitoring.md#nodes-offline'

      - alert: FabricNodesUnfiltered
        expr: max by (job) (fabric_nodes_unfiltered) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} nodes cannot enforce the access policy'
          runbook: 'docs/runbook/monitoring.md#access-policy-not-enforced'

      - alert: FabricNetmapRejected
        expr: increase(fabric_netmap_rejections_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Nodes are rejecting netmaps (reported by {{ $labels.instance }})'
          runbook: 'docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'

      - alert: FabricNetmapDrift
        expr: increase(fabric_netmap_drifts_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Netmap drift: nodes have a configuration that differs from the cluster state'
          runbook: 'docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'

      - alert: FabricUnauthorizedReplication
        expr: increase(fabric_replication_rejections_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} is dropping replication messages from an unauthorized sender'
          runbook: 'docs/runbook/monitoring.md#rejected-requests'

      - alert: FabricJoinsRejected
        expr: sum by (job) (increase(fabric_joins_total{outcome="rejected"}[10m])) > 20
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanize }} joins were rejected in 10 minutes'
          runbook: 'docs/runbook/monitoring.md#rejected-requests'

      - alert: FabricConnectionsDropped
        expr: increase(fabric_connections_dropped_total[10m]) > 100
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} is closing slow or excess connections'
          runbook: 'docs/runbook/monitoring.md#rejected-requests'

      - alert: FabricSlowJoins
        expr: histogram_quantile(0.99, sum by (job, le) (rate(fabric_join_seconds_bucket[5m]))) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Slow joins: p99 latency is {{ $value | humanizeDuration }}'
          runbook: 'docs/runbook/monitoring.md#manager-overloaded'

      - alert: FabricMemory
        expr: >-
          sum by (job, instance) (jvm_memory_used_bytes{area="heap"})
          / sum by (job, instance) (jvm_memory_max_bytes{area="heap"} > 0) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The JVM heap of {{ $labels.instance }} is {{ $value | humanizePercentage }} full'
          runbook: 'docs/runbook/monitoring.md#manager-overloaded'

      - alert: FabricInternalErrors
        expr: increase(fabric_http_rejections_total{reason="internal"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Manager {{ $labels.instance }} failed a request with an internal error'
          runbook: 'docs/runbook/monitoring.md#manager-overloaded'
