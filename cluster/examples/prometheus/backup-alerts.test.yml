# Run with: promtool test rules backup-alerts.test.yml
rule_files: [backup-alerts.yml]
evaluation_interval: 5m
tests:
  - name: "VerdictBackupOverdue: a has stopped, b runs daily, and c never succeeded"
    interval: 5m
    input_series:
      - {series: 'verdict_backup_last_success_timestamp_seconds{instance="a"}', values: _x288 86400x400}
      - {series: 'verdict_backup_last_success_timestamp_seconds{instance="b"}', values: _x288 86400x288 172800x100}
      - {series: 'verdict_backup_last_success_timestamp_seconds{instance="c"}', values: _x576 0x100}
    promql_expr_test:
      - eval_time: 49h
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictBackupOverdue", alertstate="firing"})'
        exp_samples: [{labels: '{instance="c"}', value: 1}]
      - eval_time: 51h
        expr: *firing
        exp_samples: [{labels: '{instance="a"}', value: 1}, {labels: '{instance="c"}', value: 1}]

  - name: "VerdictBackupOverdue: the job never started"
    interval: 5m
    promql_expr_test:
      - {eval_time: 10m, expr: *firing, exp_samples: []}
      - {eval_time: 15m, expr: *firing, exp_samples: [{labels: '{}', value: 1}]}
