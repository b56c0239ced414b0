rule_files: [alerts.yml]
tests:
  - name: one clock that is behind is not a jump
    interval: 1m
    input_series:
      - {series: 'flow_log_ahead_seconds{instance="a",group="1"}', values: 3600x10}
      - {series: 'flow_log_ahead_seconds{instance="b",group="1"}', values: 0x5 3600x5}
    promql_expr_test:
      - expr: count(ALERTS{alertname="FlowClockJumped"})
        eval_time: 5m
        exp_samples: []
      - expr: count(ALERTS{alertname="FlowClockJumped",alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{}', value: 1}
  - name: one node goes down, then all
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x4 0x20}
      - {series: 'up{job="flow", instance="b"}', values: 1x14 0x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="FlowNodeDown"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="FlowAllNodesDown"}', value: 1}
          - {labels: '{alertname="FlowNodeDown"}', value: 2}
  - name: a queue has no node for over five minutes, and a processor scales from zero
    interval: 1m
    input_series:
      - {series: 'flow_unserved_calls{processor="shop", queue="mail"}', values: 3x10}
      - {series: 'flow_unserved_calls{processor="batch"}', values: stale stale 1 1 1 1 stale}
      - {series: 'up{job="flow", instance="a"}', values: 1x10}
    alert_rule_test:
      - {eval_time: 4m, alertname: FlowNoWorker, exp_alerts: []}
      - eval_time: 8m
        alertname: FlowNoWorker
        exp_alerts:
          - exp_labels: {severity: critical, processor: shop, queue: mail}
            exp_annotations:
              summary: No node runs the calls of processor shop in queue mail. Run flowcli doctor.
              runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#calls-wait
  - name: retries keep failing, and a blob is lost
    interval: 1m
    input_series:
      - {series: 'flow_retry_warnings{socket="shop.notify", kind="retrying"}', values: 1 1 1 stale 1 1 1 1 stale}
      - {series: 'flow_retry_warnings{kind="retrying"}', values: 0x20}
      - {series: 'flow_blob_losses_total', values: 0x10 1x10}
      - {series: 'up{job="flow", instance="a"}', values: 1x20}
    alert_rule_test:
      - eval_time: 7m
        alertname: FlowRetriesFail
        exp_alerts:
          - exp_labels: {severity: warning, socket: shop.notify, kind: retrying}
            exp_annotations:
              summary: Calls of shop.notify are retrying because attempts keep failing. Run flowcli status.
              runbook_url: https://github.com/elasticcode/flow/blob/main/docs/operations/trouble.md#retries-keep-failing
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="FlowBlobsLost"}', value: 1}
  - name: service discovery finds no node
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x4 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="FlowAllNodesDown"}', value: 1}
  - name: a single node has no redundancy to lose
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x20}
      - {series: 'flow_losses_tolerated', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
  - name: three nodes lose their redundancy
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x20}
      - {series: 'up{job="flow", instance="b"}', values: 1x20}
      - {series: 'up{job="flow", instance="c"}', values: 1x20}
      - {series: 'flow_losses_tolerated', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="FlowNoLossTolerated"}', value: 1}
  - name: sources fail, stall and miss records
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x40}
      - {series: 'flow_source_failing{source="failing", instance="a"}', values: 1x40}
      - {series: 'flow_source_lag{source="stalled", instance="a"}', values: 5x40}
      - {series: 'flow_source_messages_total{source="stalled", outcome="call", instance="a"}', values: 9x40}
      - {series: 'flow_source_lag{source="busy", instance="a"}', values: 5x40}
      - {series: 'flow_source_messages_total{source="busy", outcome="call", instance="a"}', values: 0+100x40}
      - {series: 'flow_source_messages_total{source="late", outcome="missed", instance="a"}', values: 0x30 7x10}
    promql_expr_test:
      - expr: count by (alertname, source) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="FlowSourceFailing", source="failing"}', value: 1}
          - {labels: '{alertname="FlowSourceStalled", source="stalled"}', value: 1}
          - {labels: '{alertname="FlowSourceMissedMessages", source="late"}', value: 1}
  - name: a sink fails across a change of leader
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x20}
      - {series: 'flow_sink_failing{sink="db", group="1", instance="a"}', values: 0 1x2 stale}
      - {series: 'flow_sink_failing{sink="db", group="1", instance="b"}', values: _x4 1x5 0x10}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="FlowSinkFailing"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []
  - name: only newly missed calls alert
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x50}
      - {series: 'flow_sink_missed_total{sink="db", group="1", instance="a"}', values: 7x17 stale}
      - {series: 'flow_sink_missed_total{sink="db", group="1", instance="b"}', values: _x18 7x6 8x25}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 26m
        exp_samples:
          - {labels: '{alertname="FlowSinkMissedCalls"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples: []
  - name: calls wait for slots, and a durable call stalls
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x30}
      - {series: 'flow_processor_oldest_runnable_seconds{processor="train", instance="a"}', values: 0+60x30}
      - {series: 'flow_processor_oldest_runnable_seconds{processor="mail", instance="a"}', values: 30x30}
      - {series: 'flow_calls_stalled{group="1", instance="a"}', values: 0x10 1x19}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="FlowProcessorBacklog"}', value: 1}
          - {labels: '{alertname="FlowCallsStalled"}', value: 1}
  - name: one disk fills, and another stalls
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x30}
      - {series: 'flow_disk_size_bytes{instance="a"}', values: 100x30}
      - {series: 'flow_disk_reserve_bytes{instance="a"}', values: 1x30}
      - {series: 'flow_disk_free_bytes{instance="a"}', values: 31x14 29x15}
      - {series: 'flow_disk_hold{instance="a", group="1"}', values: 0x14 1x15}
      - {series: 'flow_disks_stalled{instance="a"}', values: 0x14 1x15}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 28m
        exp_samples:
          - {labels: '{alertname="FlowDiskFilling"}', value: 1}
          - {labels: '{alertname="FlowDiskHold"}', value: 1}
          - {labels: '{alertname="FlowDiskStalled"}', value: 1}
  - name: one server repairs itself, and another stays damaged
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x20}
      - {series: 'flow_damaged{instance="a"}', values: 0 1 1 0x17}
      - {series: 'flow_damaged{instance="b"}', values: 0 1x19}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="FlowDamaged"}', value: 1}
  - name: the bucket of the continuous backup is down
    interval: 1m
    input_series:
      - {series: 'up{job="flow", instance="a"}', values: 1x20}
      - {series: 'flow_backup_lag_seconds{instance="a"}', values: 2+60x10 2x9}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="FlowBackupLagging"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: []
