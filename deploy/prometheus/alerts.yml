# Alerting rules for flow. Test them with: promtool test rules alerts_test.yml
# Each rule needs a runbook_url that links to a section of docs/operations/trouble.md.
groups:
  - name: flow
    rules:
      - alert: FlowAllNodesDown
        expr: absent(up{job="flow"} == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape any node. Check the nodes, the token and the certificate."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#node-down
      - alert: FlowNodeDown
        expr: up{job="flow"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#node-down
      - alert: FlowGroupWithoutLeader
        expr: sum by (group) (flow_group_leader) < 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Group {{ $labels.group }} has no leader, so its calls wait. Run flowcli network."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#no-leader
      - alert: FlowNodeNotReady
        expr: flow_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready. Its /readyz shows why."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#node-down
      - alert: FlowNoLossTolerated
        expr: max(flow_losses_tolerated) < 1 and count(up{job="flow"}) >= 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The network would lose its quorum if another node failed."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#node-down
      - alert: FlowClockJumped
        expr: max(min by (group) (flow_log_ahead_seconds)) > 300
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The network's time is ahead of the clocks, so timers may have fired early. Run flowcli doctor."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#wrong-clock
      - alert: FlowBackupTooOld
        expr: time() - max(flow_last_backup_timestamp_seconds) > 2 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "There has been no backup for two days."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#backup-is-behind
      - alert: FlowBackupLagging
        expr: max(flow_backup_lag_seconds) > 300
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The continuous backup is more than five minutes behind. flowcli doctor shows why."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#backup-is-behind
      - alert: FlowDiskStalled
        expr: max(flow_disks_stalled) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "A server's disk is stalled. flowcli doctor names the server."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#stalled-disk
      - alert: FlowDamaged
        expr: flow_damaged == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has damaged data, and has not repaired itself. flowcli doctor shows why."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#damaged-files
      - alert: FlowDiskFilling
        expr: flow_disk_free_bytes <= 0.3 * flow_disk_size_bytes and flow_disk_reserve_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is at least 70% full. flowcli doctor names the largest sockets. Limit them with --keep-bytes."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#full-disk
      - alert: FlowDiskHold
        expr: max(flow_disk_hold) == 1
        labels: {severity: critical}
        annotations:
          summary: "Disks are full, so calls do not start. Run flowcli doctor."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#full-disk
      - alert: FlowDiskShort
        expr: flow_disk_free_bytes < 2 * flow_disk_reserve_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is almost full. New calls will be rejected."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#full-disk
      - alert: FlowReplicaBehind
        expr: flow_group_last_index - flow_group_applied_index > 10000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is behind in group {{ $labels.group }}."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#slow-disk
      - alert: FlowCommitsSlow
        expr: histogram_quantile(0.99, sum by (le, group) (rate(flow_group_commit_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Commits in group {{ $labels.group }} are slow. Check the disks, the network and the load."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#slow-disk
      - alert: FlowElections
        expr: changes(flow_group_term[15m]) > 4
        labels: {severity: warning}
        annotations:
          summary: "The leader of group {{ $labels.group }} changes often. Look for stalls and packet loss."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#slow-disk
      - alert: FlowOverload
        expr: sum(rate(flow_api_refused_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nodes are overloaded and reject requests."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#calls-wait
      - alert: FlowBacklogGrows
        expr: deriv(sum(flow_calls{state="queued"})[30m:1m]) > 0 and sum(flow_calls{state="queued"}) > 10000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Calls arrive faster than they complete."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#calls-wait
      - alert: FlowNoWorker
        expr: max by (processor, queue) (flow_unserved_calls) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No node runs the calls of processor {{ $labels.processor }}{{ with $labels.queue }} in queue {{ . }}{{ end }}. Run flowcli doctor."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#calls-wait
      - alert: FlowProcessorBacklog
        expr: max by (processor) (flow_processor_oldest_runnable_seconds) > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Calls of processor {{ $labels.processor }} wait over ten minutes for a slot. Run flowcli ls demand."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#calls-wait
      - alert: FlowCallsStalled
        expr: sum(flow_calls_stalled) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Calls have stalled. Run flowcli ls calls --stalled."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#retries-keep-failing
      - alert: FlowCallsFail
        expr: sum(rate(flow_calls_ended_total{state=~"failed|expired"}[5m])) > 0.05 * sum(rate(flow_calls_ended_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of calls fail or expire. Run flowcli ls dead."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#calls-fail
      # max_over_time bridges the time in which a retry is running.
      - alert: FlowRetriesFail
        expr: max by (socket, kind) (max_over_time(flow_retry_warnings[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Calls of {{ or $labels.socket `a socket` }} are {{ $labels.kind }} because attempts keep failing. Run flowcli status."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#retries-keep-failing
      - alert: FlowBlobsLost
        expr: sum(increase(flow_blob_losses_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "A blob has no copy left, so the calls that need it fail. Run flowcli doctor."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#lost-blobs
      - alert: FlowWorkersCrash
        expr: increase(flow_worker_crashes_total[10m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "Workers crash on {{ $labels.instance }}. Run flowcli ls calls --state failed."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#calls-fail
      - alert: FlowSourceFailing
        expr: max by (source) (flow_source_failing) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Source {{ $labels.source }} has stopped reading. Run flowcli explain source."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#source-or-sink-fails
      - alert: FlowSourceStalled
        expr: max by (source) (flow_source_lag) > 0 and max by (source) (flow_source_messages_total{outcome="call"}) == max by (source) (flow_source_messages_total{outcome="call"} offset 15m)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Source {{ $labels.source }} has unread messages, but makes no calls. Run flowcli explain source."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#source-or-sink-fails
      - alert: FlowSourceMissedMessages
        expr: max by (source) (flow_source_messages_total{outcome="missed"}) > max by (source) (flow_source_messages_total{outcome="missed"} offset 15m)
        labels: {severity: critical}
        annotations:
          summary: "Kafka deleted records before source {{ $labels.source }} read them. Run flowcli explain source."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#source-or-sink-fails
      - alert: FlowSinkFailing
        expr: max by (sink) (flow_sink_failing) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Writes to sink {{ $labels.sink }} fail. Run flowcli explain sink."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#source-or-sink-fails
      # This does not use increase(), because the count moves with the leader and drops when a socket is deleted.
      - alert: FlowSinkMissedCalls
        expr: max by (sink, group) (flow_sink_missed_total) > max by (sink, group) (flow_sink_missed_total offset 15m)
        labels: {severity: critical}
        annotations:
          summary: "Sink {{ $labels.sink }} has missed calls. Run flowcli explain sink."
          runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#source-or-sink-fails
