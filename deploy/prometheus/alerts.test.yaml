# promtool test rules alerts.test.yaml: checks that each alert fires and resolves.
rule_files:
  - alerts.yaml
evaluation_interval: 30s
tests:
  - name: 'FabricManagerDown'
    interval: 1m
    input_series:
      - series: 'up{instance="m1",job="fabric"}'
        values: '1 0 0 0 1 1'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricManagerDown
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'Manager m1 is down'
              runbook: 'docs/runbook/monitoring.md#manager-down'
      - eval_time: 5m
        alertname: FabricManagerDown
        exp_alerts: []
  - name: 'FabricNoLeader'
    interval: 1m
    input_series:
      - series: 'fabric_raft_leader{instance="m1",job="fabric"}'
        values: '1 0 0 0 0 0'
      - series: 'fabric_raft_leader{instance="m2",job="fabric"}'
        values: '0 0 0 0 1 1'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricNoLeader
        exp_alerts:
          - exp_labels: {job: fabric, severity: critical}
            exp_annotations:
              summary: 'The cluster has no leader: writes fail, but existing tunnels are unaffected'
              runbook: 'docs/runbook/monitoring.md#no-leader'
      - eval_time: 5m
        alertname: FabricNoLeader
        exp_alerts: []
  - name: 'FabricQuorumAtRisk'
    interval: 1m
    input_series:
      - series: 'fabric_raft_voters{instance="m1",job="fabric"}'
        values: '3x8'
      - series: 'fabric_raft_voters_connected{instance="m1",job="fabric"}'
        values: '3 2 2 2 3 3'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricQuorumAtRisk
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: critical}
            exp_annotations:
              summary: 'Manager m1 will lose quorum if one more manager fails'
              runbook: 'docs/runbook/monitoring.md#manager-down'
      - eval_time: 5m
        alertname: FabricQuorumAtRisk
        exp_alerts: []
  - name: 'FabricElections'
    interval: 1m
    input_series:
      - series: 'fabric_raft_term{instance="m1",job="fabric"}'
        values: '1 2 3 4 5 5x20'
    alert_rule_test:
      - eval_time: 5m
        alertname: FabricElections
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'Frequent leader elections: 4 in 10 minutes'
              runbook: 'docs/runbook/monitoring.md#no-leader'
      - eval_time: 16m
        alertname: FabricElections
        exp_alerts: []
  - name: 'FabricReplicaBehind'
    interval: 1m
    input_series:
      - series: 'fabric_raft_commit_index{instance="m1",job="fabric"}'
        values: '5000x9'
      - series: 'fabric_raft_applied_index{instance="m1",job="fabric"}'
        values: '5000x9'
      - series: 'fabric_raft_commit_index{instance="m2",job="fabric"}'
        values: '100 100 100 100 5000 5000'
      - series: 'fabric_raft_applied_index{instance="m2",job="fabric"}'
        values: '100 100 100 100 5000 5000'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricReplicaBehind
        exp_alerts:
          - exp_labels: {job: fabric, instance: m2, severity: warning}
            exp_annotations:
              summary: 'Manager m2 is 4900 Raft log entries behind'
              runbook: 'docs/runbook/monitoring.md#replica-behind'
      - eval_time: 5m
        alertname: FabricReplicaBehind
        exp_alerts: []
  - name: 'FabricSlowDisk'
    interval: 1m
    input_series:
      - series: 'fabric_raft_write_seconds_bucket{instance="m1",job="fabric",le="0.1"}'
        values: '0x12 0+60x12'
      - series: 'fabric_raft_write_seconds_bucket{instance="m1",job="fabric",le="0.5"}'
        values: '0+60x24'
      - series: 'fabric_raft_write_seconds_bucket{instance="m1",job="fabric",le="+Inf"}'
        values: '0+60x24'
    alert_rule_test:
      - eval_time: 11m
        alertname: FabricSlowDisk
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'Slow disk on m1: p90 Raft log write latency is 460ms'
              runbook: 'docs/runbook/monitoring.md#slow-disk'
      - eval_time: 20m
        alertname: FabricSlowDisk
        exp_alerts: []
  - name: 'FabricSnapshotFailed'
    interval: 1m
    input_series:
      - series: 'fabric_raft_snapshot_failures_total{instance="m1",job="fabric"}'
        values: '0x5 1x60'
    alert_rule_test:
      - eval_time: 10m
        alertname: FabricSnapshotFailed
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: critical}
            exp_annotations:
              summary: 'Manager m1 cannot write a snapshot: its Raft log will grow until the disk is full'
              runbook: 'docs/runbook/monitoring.md#snapshot-failed'
      - eval_time: 50m
        alertname: FabricSnapshotFailed
        exp_alerts: []
  - name: 'FabricNodesOffline'
    interval: 1m
    input_series:
      - series: 'fabric_nodes{instance="m1",job="fabric",status="offline"}'
        values: '0 20x6 0x6'
      - series: 'fabric_nodes{instance="m1",job="fabric",status="online"}'
        values: '100 80x6 100x6'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricNodesOffline
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: '20% of the nodes are offline'
              runbook: 'docs/runbook/monitoring.md#nodes-offline'
      - eval_time: 9m
        alertname: FabricNodesOffline
        exp_alerts: []
  - name: 'FabricTunnelDown'
    interval: 1m
    input_series:
      - series: 'fabric_nodes_tunnel_down{instance="m1",job="fabric"}'
        values: '0 2x6 0x6'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricTunnelDown
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: '2 nodes are running but cannot pass traffic'
              runbook: 'docs/runbook/monitoring.md#nodes-offline'
      - eval_time: 9m
        alertname: FabricTunnelDown
        exp_alerts: []
  - name: 'FabricNodesUnfiltered'
    interval: 1m
    input_series:
      - series: 'fabric_nodes_unfiltered{instance="m1",job="fabric"}'
        values: '0 2x6 0x6'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricNodesUnfiltered
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: '2 nodes cannot enforce the access policy'
              runbook: 'docs/runbook/monitoring.md#access-policy-not-enforced'
      - eval_time: 9m
        alertname: FabricNodesUnfiltered
        exp_alerts: []
  - name: 'FabricNetmapRejected'
    interval: 1m
    input_series:
      - series: 'fabric_netmap_rejections_total{instance="m1",job="fabric"}'
        values: '0 0 1 1x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricNetmapRejected
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: critical}
            exp_annotations:
              summary: 'Nodes are rejecting netmaps (reported by m1)'
              runbook: 'docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'
      - eval_time: 14m
        alertname: FabricNetmapRejected
        exp_alerts: []
  - name: 'FabricNetmapDrift'
    interval: 1m
    input_series:
      - series: 'fabric_netmap_drifts_total{instance="m1",job="fabric"}'
        values: '0 0 1 1x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricNetmapDrift
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: critical}
            exp_annotations:
              summary: 'Netmap drift: nodes have a configuration that differs from the cluster state'
              runbook: 'docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'
      - eval_time: 14m
        alertname: FabricNetmapDrift
        exp_alerts: []
  - name: 'FabricUnauthorizedReplication'
    interval: 1m
    input_series:
      - series: 'fabric_replication_rejections_total{instance="m1",job="fabric"}'
        values: '0 0 5 5x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricUnauthorizedReplication
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'Manager m1 is dropping replication messages from an unauthorized sender'
              runbook: 'docs/runbook/monitoring.md#rejected-requests'
      - eval_time: 14m
        alertname: FabricUnauthorizedReplication
        exp_alerts: []
  - name: 'FabricJoinsRejected'
    interval: 1m
    input_series:
      - series: 'fabric_joins_total{instance="m1",job="fabric",outcome="rejected"}'
        values: '0x10 100x20'
    alert_rule_test:
      - eval_time: 12m
        alertname: FabricJoinsRejected
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: '100 joins were rejected in 10 minutes'
              runbook: 'docs/runbook/monitoring.md#rejected-requests'
      - eval_time: 23m
        alertname: FabricJoinsRejected
        exp_alerts: []
  - name: 'FabricConnectionsDropped'
    interval: 1m
    input_series:
      - series: 'fabric_connections_dropped_total{instance="m1",job="fabric"}'
        values: '0 0 500 500x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricConnectionsDropped
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'Manager m1 is closing slow or excess connections'
              runbook: 'docs/runbook/monitoring.md#rejected-requests'
      - eval_time: 14m
        alertname: FabricConnectionsDropped
        exp_alerts: []
  - name: 'FabricSlowJoins'
    interval: 1m
    input_series:
      - series: 'fabric_join_seconds_bucket{instance="m1",job="fabric",le="8"}'
        values: '0+10x12 120x12'
      - series: 'fabric_join_seconds_bucket{instance="m1",job="fabric",le="4"}'
        values: '0x24'
      - series: 'fabric_join_seconds_bucket{instance="m1",job="fabric",le="+Inf"}'
        values: '0+10x12 120x12'
    alert_rule_test:
      - eval_time: 11m
        alertname: FabricSlowJoins
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: 'Slow joins: p99 latency is 7.96s'
              runbook: 'docs/runbook/monitoring.md#manager-overloaded'
      - eval_time: 20m
        alertname: FabricSlowJoins
        exp_alerts: []
  - name: 'FabricMemory'
    interval: 1m
    input_series:
      - series: 'jvm_memory_used_bytes{instance="m1",job="fabric",area="heap",id="a"}'
        values: '95x14 10x6'
      - series: 'jvm_memory_max_bytes{instance="m1",job="fabric",area="heap",id="a"}'
        values: '100x22'
      - series: 'jvm_memory_max_bytes{instance="m1",job="fabric",area="heap",id="b"}'
        values: '-1x22'
    alert_rule_test:
      - eval_time: 13m
        alertname: FabricMemory
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'The JVM heap of m1 is 95% full'
              runbook: 'docs/runbook/monitoring.md#manager-overloaded'
      - eval_time: 16m
        alertname: FabricMemory
        exp_alerts: []
  - name: 'FabricInternalErrors'
    interval: 1m
    input_series:
      - series: 'fabric_http_rejections_total{instance="m1",job="fabric",reason="internal"}'
        values: '0 0 1 1x20'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricInternalErrors
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, reason: internal, severity: warning}
            exp_annotations:
              summary: 'Manager m1 failed a request with an internal error'
              runbook: 'docs/runbook/monitoring.md#manager-overloaded'
      - eval_time: 14m
        alertname: FabricInternalErrors
        exp_alerts: []
  - name: 'FabricClockSkew'
    interval: 1m
    input_series:
      - series: 'fabric_clock_offset_seconds{instance="m1",job="fabric"}'
        values: '0 -61x4 0x6'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricClockSkew
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'The clock of m1 is 1m 1s off from the other managers'
              runbook: 'docs/runbook/monitoring.md#clock-skew'
      - eval_time: 8m
        alertname: FabricClockSkew
        exp_alerts: []
  - name: 'FabricStateTimeSkew'
    interval: 1m
    input_series:
      - series: 'fabric_state_time_skew_seconds{instance="m1",job="fabric"}'
        values: '0 172800x4 0x6'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricStateTimeSkew
        exp_alerts:
          - exp_labels: {job: fabric, severity: critical}
            exp_annotations:
              summary: 'Cluster time is 2d 0h 0m 0s ahead, so nothing expires'
              runbook: 'docs/runbook/monitoring.md#clock-skew'
      - eval_time: 8m
        alertname: FabricStateTimeSkew
        exp_alerts: []
