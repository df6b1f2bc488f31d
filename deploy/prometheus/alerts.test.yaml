# promtool test rules alerts.test.yaml: checks that each alert fires and resolves.
rule_files:
  - alerts.yaml
evaluation_interval: 30s
tests:
  - name: 'FabricManagerDown'
    interval: 1m
    input_series:
      - series: 'up{instance="10.120.0.1:7443",job="fabric"}'
        values: '1 1 0x30 1 1'
      - series: 'fabric_manager_info{instance="10.120.0.1:7443",job="fabric",node="old-name"}'
        values: '1 stale'
      - series: 'fabric_manager_info{instance="10.120.0.1:7443",job="fabric",node="m1"}'
        values: '_ 1 stale'
    alert_rule_test:
      - eval_time: 30m
        alertname: FabricManagerDown
        exp_alerts:
          - exp_labels: {job: fabric, instance: '10.120.0.1:7443', node: m1, severity: warning}
            exp_annotations:
              summary: 'Cannot scrape manager m1 at 10.120.0.1:7443'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'
      - eval_time: 34m
        alertname: FabricManagerDown
        exp_alerts: []
  - name: 'FabricManagerDown for a target that has never responded'
    interval: 1m
    input_series:
      - series: 'up{instance="10.120.0.2:7443",job="fabric"}'
        values: '0x3'
    alert_rule_test:
      - eval_time: 2m
        alertname: FabricManagerDown
        exp_alerts:
          - exp_labels: {job: fabric, instance: '10.120.0.2:7443', severity: warning}
            exp_annotations:
              summary: 'Cannot scrape manager 10.120.0.2:7443'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'
  - name: 'FabricAllManagersDown'
    interval: 1m
    input_series:
      - series: 'up{instance="m1",job="fabric"}'
        values: '0x5 stale'
      - series: 'up{instance="m2",job="fabric"}'
        values: '1 0 0 0 1 1 stale'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricAllManagersDown
        exp_alerts:
          - exp_labels: {job: fabric, severity: critical}
            exp_annotations:
              summary: 'Cannot scrape any manager, so no node is monitored'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'
      - eval_time: 5m
        alertname: FabricAllManagersDown
        exp_alerts: []
      - eval_time: 8m
        alertname: FabricAllManagersDown
        exp_alerts:
          - exp_labels: {job: fabric, severity: critical}
            exp_annotations:
              summary: 'Cannot scrape any manager, so no node is monitored'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#no-leader'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-down'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#no-leader'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#replica-behind'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#slow-disk'
      - eval_time: 20m
        alertname: FabricSlowDisk
        exp_alerts: []
  - name: 'FabricUsersUnconfirmed'
    interval: 1m
    input_series:
      - series: 'fabric_users_unconfirmed{instance="m1",job="fabric"}'
        values: '0x5 2x20 0x40'
      - series: 'fabric_users_unconfirmed{instance="m2",job="fabric"}'
        values: '0x5 2x20 0x40'
    alert_rule_test:
      - eval_time: 25m
        alertname: FabricUsersUnconfirmed
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: 'The identity provider does not confirm 2 users, who will lose access'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#users-unconfirmed'
      - eval_time: 50m
        alertname: FabricUsersUnconfirmed
        exp_alerts: []
  - name: 'FabricDevicesExpiring'
    interval: 1m
    input_series:
      - series: 'fabric_devices_expiring{instance="m1",job="fabric"}'
        values: '0x5 2x20 0x40'
      - series: 'fabric_devices_expiring{instance="m2",job="fabric"}'
        values: '0x5 2x20 0x40'
    alert_rule_test:
      - eval_time: 25m
        alertname: FabricDevicesExpiring
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: '2 devices will lose access unless their owners renew them'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#devices-expiring'
      - eval_time: 50m
        alertname: FabricDevicesExpiring
        exp_alerts: []
  - name: 'FabricLogExportFailing'
    interval: 1m
    input_series:
      - series: 'fabric_otlp_failing{instance="m1",job="fabric"}'
        values: '0x5 1x20 0x40'
    alert_rule_test:
      - eval_time: 20m
        alertname: FabricLogExportFailing
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'Manager m1 cannot export audit entries and flow records'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#log-export-failing'
      - eval_time: 50m
        alertname: FabricLogExportFailing
        exp_alerts: []
  - name: 'FabricLogExportIncomplete'
    interval: 1m
    input_series:
      - series: 'fabric_otlp_losses_total{instance="m1",job="fabric"}'
        values: '0x5 1x60'
    alert_rule_test:
      - eval_time: 20m
        alertname: FabricLogExportIncomplete
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'Manager m1 has lost records from the log export'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#log-export-failing'
      - eval_time: 50m
        alertname: FabricLogExportIncomplete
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#snapshot-failed'
      - eval_time: 50m
        alertname: FabricSnapshotFailed
        exp_alerts: []
  - name: 'FabricInfrastructureNodeDown'
    interval: 1m
    input_series:
      - series: 'fabric_node_up{instance="m1",job="fabric",node="m3",functions="manager,hub"}'
        values: '1 0 0 1'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="hub-1",functions="hub"}'
        values: '1 0 0 1'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="gw-1",functions="hub,gateway"}'
        values: '1 0 0 1'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="r1",functions="subnet-router"}'
        values: '1 0 0 1'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="exit-1",functions="exit-node"}'
        values: '1 0 0 1'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="web-1",functions="peer"}'
        values: '0x3'
    alert_rule_test:
      - eval_time: 1m
        alertname: FabricInfrastructureNodeDown
        exp_alerts: []
      - eval_time: 2m
        alertname: FabricInfrastructureNodeDown
        exp_alerts:
          - exp_labels: {job: fabric, node: m3, functions: 'manager,hub', severity: critical}
            exp_annotations:
              summary: 'Node m3 (manager,hub) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
          - exp_labels: {job: fabric, node: hub-1, functions: hub, severity: critical}
            exp_annotations:
              summary: 'Node hub-1 (hub) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
          - exp_labels: {job: fabric, node: gw-1, functions: 'hub,gateway', severity: critical}
            exp_annotations:
              summary: 'Node gw-1 (hub,gateway) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
          - exp_labels: {job: fabric, node: r1, functions: subnet-router, severity: critical}
            exp_annotations:
              summary: 'Node r1 (subnet-router) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
          - exp_labels: {job: fabric, node: exit-1, functions: exit-node, severity: critical}
            exp_annotations:
              summary: 'Node exit-1 (exit-node) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
      - eval_time: 3m
        alertname: FabricInfrastructureNodeDown
        exp_alerts: []
  - name: 'FabricInfrastructureNodeDown fires once, and keeps firing while managers restart'
    interval: 1m
    input_series:
      - series: 'fabric_node_up{instance="m1",job="fabric",node="r1",functions="subnet-router"}'
        values: '0 0 stale 0'
      - series: 'fabric_node_up{instance="m2",job="fabric",node="r1",functions="subnet-router"}'
        values: '0 0 0 stale'
    alert_rule_test:
      - eval_time: 1m
        alertname: FabricInfrastructureNodeDown
        exp_alerts:
          - exp_labels: {job: fabric, node: r1, functions: subnet-router, severity: critical}
            exp_annotations:
              summary: 'Node r1 (subnet-router) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
      - eval_time: 3m
        alertname: FabricInfrastructureNodeDown
        exp_alerts:
          - exp_labels: {job: fabric, node: r1, functions: subnet-router, severity: critical}
            exp_annotations:
              summary: 'Node r1 (subnet-router) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
  - name: 'FabricInfrastructureNodeDown needs all managers to agree'
    interval: 1m
    input_series:
      - series: 'fabric_node_up{instance="m1",job="fabric",node="r1",functions="subnet-router"}'
        values: '0x3'
      - series: 'fabric_node_up{instance="m2",job="fabric",node="r1",functions="subnet-router"}'
        values: '1x3'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricInfrastructureNodeDown
        exp_alerts: []
  - name: 'FabricInfrastructureNodeDown ignores a manager without a leader, unless no manager has one'
    interval: 1m
    input_series:
      - series: 'fabric_node_up{instance="m1",job="fabric",node="r1",functions="subnet-router"}'
        values: '0x6'
      - series: 'fabric_raft_leader_known{instance="m1",job="fabric"}'
        values: '0x6'
      - series: 'fabric_raft_leader_known{instance="m2",job="fabric"}'
        values: '1x3 stale'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricInfrastructureNodeDown
        exp_alerts: []
      - eval_time: 6m
        alertname: FabricInfrastructureNodeDown
        exp_alerts:
          - exp_labels: {job: fabric, node: r1, functions: subnet-router, severity: critical}
            exp_annotations:
              summary: 'Node r1 (subnet-router) is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
  - name: 'FabricNodeDown'
    interval: 1m
    input_series:
      - series: 'fabric_node_up{instance="m1",job="fabric",node="web-1",functions="peer"}'
        values: '1 0x6 1'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="web-2",functions="peer"}'
        values: '0x8'
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-2",condition="tunnel_down"}'
        values: '1x8'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="r1",functions="subnet-router"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 5m
        alertname: FabricNodeDown
        exp_alerts: []
      - eval_time: 7m
        alertname: FabricNodeDown
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, functions: peer, severity: warning}
            exp_annotations:
              summary: 'Node web-1 is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
      - eval_time: 8m
        alertname: FabricNodeDown
        exp_alerts: []
  # It replaces the alerts for each peer.
  - name: 'FabricMassFailure'
    interval: 1m
    input_series:
      - series: 'fabric_mass_failure{instance="m1",job="fabric"}'
        values: '0 1x6 0x7'
      - series: 'fabric_mass_failure{instance="m2",job="fabric"}'
        values: '1x15'
      - series: 'fabric_node_up{instance="m1",job="fabric",node="web-1",functions="peer"}'
        values: '1 0x14'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricMassFailure
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: 'More than a fifth of the nodes are silent'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
      - eval_time: 7m
        alertname: FabricNodeDown
        exp_alerts: []
      - eval_time: 9m
        alertname: FabricMassFailure
        exp_alerts: []
      - eval_time: 14m
        alertname: FabricNodeDown
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, functions: peer, severity: warning}
            exp_annotations:
              summary: 'Node web-1 is down'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
  - name: 'FabricTunnelDown'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="tunnel_down"}'
        values: '0 1x6 0'
      - series: 'fabric_node_condition{instance="m2",job="fabric",node="web-1",condition="tunnel_down"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricTunnelDown
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, severity: warning}
            exp_annotations:
              summary: 'Node web-1 is running but cannot pass traffic'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
      - eval_time: 8m
        alertname: FabricTunnelDown
        exp_alerts: []
  - name: 'FabricSubnetUnreachable'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="subnet_unreachable"}'
        values: '0 1x6 0'
      - series: 'fabric_node_condition{instance="m2",job="fabric",node="web-1",condition="subnet_unreachable"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricSubnetUnreachable
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, severity: warning}
            exp_annotations:
              summary: 'Subnet router web-1 has lost the link to its subnet'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#node-down'
      - eval_time: 8m
        alertname: FabricSubnetUnreachable
        exp_alerts: []
  - name: 'FabricNodesUnfiltered'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="unfiltered"}'
        values: '0 1x6 0'
      - series: 'fabric_node_condition{instance="m2",job="fabric",node="web-1",condition="unfiltered"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricNodesUnfiltered
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, severity: warning}
            exp_annotations:
              summary: 'Node web-1 cannot enforce the access policy'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#access-policy-not-enforced'
      - eval_time: 8m
        alertname: FabricNodesUnfiltered
        exp_alerts: []
  - name: 'FabricReconcileFailing'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="reconcile_failing"}'
        values: '0 1x6 0'
      - series: 'fabric_node_condition{instance="m2",job="fabric",node="web-1",condition="reconcile_failing"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricReconcileFailing
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, severity: warning}
            exp_annotations:
              summary: 'Node web-1 cannot apply its configuration'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#configuration-not-applied'
      - eval_time: 8m
        alertname: FabricReconcileFailing
        exp_alerts: []
  - name: 'FabricNetmapRejected'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="netmap_rejected"}'
        values: '0 1x6 0'
      - series: 'fabric_node_condition{instance="m2",job="fabric",node="web-1",condition="netmap_rejected"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricNetmapRejected
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, severity: critical}
            exp_annotations:
              summary: 'Node web-1 rejected a netmap'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'
      - eval_time: 8m
        alertname: FabricNetmapRejected
        exp_alerts: []
  - name: 'FabricNetmapDrift'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="netmap_drift"}'
        values: '0 1x6 0'
      - series: 'fabric_node_condition{instance="m2",job="fabric",node="web-1",condition="netmap_drift"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricNetmapDrift
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, severity: critical}
            exp_annotations:
              summary: 'The netmap of node web-1 differs from the cluster state'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#netmap-rejected-or-out-of-date'
      - eval_time: 8m
        alertname: FabricNetmapDrift
        exp_alerts: []
  - name: 'FabricKeyRotationSlow'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="key_rotating"}'
        values: '0 1x6 0'
      - series: 'fabric_node_condition{instance="m2",job="fabric",node="web-1",condition="key_rotating"}'
        values: '0x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricKeyRotationSlow
        exp_alerts:
          - exp_labels: {job: fabric, node: web-1, severity: warning}
            exp_annotations:
              summary: 'The key rotation of node web-1 is taking more than 3 minutes'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#key-rotation-slow-or-aborted'
      - eval_time: 8m
        alertname: FabricKeyRotationSlow
        exp_alerts: []
  - name: 'the frozen state of an isolated manager is not a slow rotation'
    interval: 1m
    input_series:
      - series: 'fabric_node_condition{instance="m1",job="fabric",node="web-1",condition="key_rotating"}'
        values: '1x8'
      - series: 'fabric_raft_leader_known{instance="m1",job="fabric"}'
        values: '0x8'
      - series: 'fabric_raft_leader_known{instance="m2",job="fabric"}'
        values: '1x8'
    alert_rule_test:
      - eval_time: 7m
        alertname: FabricKeyRotationSlow
        exp_alerts: []
  - name: 'FabricKeyRotationAborted'
    interval: 1m
    input_series:
      - series: 'fabric_key_rotation_seconds_count{instance="m1",job="fabric",outcome="aborted"}'
        values: '0 0 1x40'
      - series: 'fabric_key_rotation_seconds_count{instance="m1",job="fabric",outcome="completed"}'
        values: '0+1x42'
    alert_rule_test:
      - eval_time: 3m
        alertname: FabricKeyRotationAborted
        exp_alerts:
          - exp_labels: {job: fabric, severity: warning}
            exp_annotations:
              summary: 'A key rotation was aborted before the key was replaced'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#key-rotation-slow-or-aborted'
      - eval_time: 35m
        alertname: FabricKeyRotationAborted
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#rejected-requests'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#rejected-requests'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#rejected-requests'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-overloaded'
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
      - series: 'jvm_memory_used_bytes{instance="shop",job="other",area="heap"}'
        values: '95x22'
      - series: 'jvm_memory_max_bytes{instance="shop",job="other",area="heap"}'
        values: '100x22'
    alert_rule_test:
      - eval_time: 13m
        alertname: FabricMemory
        exp_alerts:
          - exp_labels: {job: fabric, instance: m1, severity: warning}
            exp_annotations:
              summary: 'The JVM heap of m1 is 95% full'
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-overloaded'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#manager-overloaded'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#clock-skew'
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
              runbook_url: 'https://github.com/wgfabric/wireguard-fabric/blob/main/docs/runbook/monitoring.md#clock-skew'
      - eval_time: 8m
        alertname: FabricStateTimeSkew
        exp_alerts: []
