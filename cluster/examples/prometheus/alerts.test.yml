# Run with: promtool test rules alerts.test.yml
#
# Series have one sample a minute. Instance a is in trouble, and instance b must stay quiet.
# Test time starts at 0, so a node that has run for a day started at -86400.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: "VerdictNobodyVerifies: flows and nodes share a page, and failures without a lasting finding give none"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="nobody_verifies",severity="critical",job="verdict",instance="a"}'
        values: 2x20
      - series: 'verdict_findings{code="nobody_verifies",severity="critical",job="verdict",instance="c"}'
        values: 2x20
      - series: 'verdict_findings{code="nobody_verifies",severity="critical",job="brief",instance="a"}'
        values: 1 1 0x18
      - {series: 'verdict_flow_outcomes_total{state="expired",flow="login",job="brief",instance="a"}', values: 0+9x20}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNobodyVerifies", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 20m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictNobodyVerifies: it outlasts a restart and a lull, and ends with a success of the failing flow"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="nobody_verifies",severity="critical",job="verdict",instance="a"}'
        values: 1x9 stale 0x50
      - series: 'verdict_flow_outcomes_total{state="expired",flow="login",job="verdict",instance="a"}'
        values: 0+2x9 stale 0x50
      - series: 'verdict_flow_outcomes_total{state="verified",flow="login",job="verdict",instance="a"}'
        values: 0x49 1x10
      - {series: 'verdict_flow_outcomes_total{state="verified",flow="app",job="verdict",instance="a"}', values: 0+5x60}
      - {series: 'process_start_time_seconds{job="verdict",instance="a"}', values: -86400x9 stale 660x50}
    promql_expr_test:
      - eval_time: 10m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNobodyVerifies", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}]
      - {eval_time: 49m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 50m, expr: *firing, exp_samples: []}
      - {eval_time: 60m, expr: *firing, exp_samples: []}

  - name: "VerdictNobodyVerifies: without a restart it ends with its finding, though a quiet flow has had a failure"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="nobody_verifies",severity="critical",job="verdict",instance="a"}'
        values: 1x9 0x10
      - series: 'verdict_flow_outcomes_total{state="expired",flow="quiet",job="verdict",instance="a"}'
        values: 0 1x19
      - {series: 'process_start_time_seconds{job="verdict",instance="a"}', values: -86400x20}
    promql_expr_test:
      - eval_time: 9m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNobodyVerifies", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}]
      - {eval_time: 10m, expr: *firing, exp_samples: []}

  - name: "VerdictNobodyVerifies: a failing checker pages instead, but only for its own flow"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="nobody_verifies",severity="critical",job="verdict",instance="a"}'
        values: 0x4 1x14 2x10
      - series: 'verdict_outcome_causes_total{cause="check_failed",flow="pin",job="verdict",instance="a"}'
        values: 0+2x30
      - {series: 'verdict_checks_total{checker="bank",result="failed",job="verdict",instance="a"}', values: 0+2x30}
    promql_expr_test:
      - eval_time: 19m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNobodyVerifies", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictNobodyVerifies: a checker whose flow still verifies hides no other flow"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="nobody_verifies",severity="critical",job="verdict",instance="a"}'
        values: 0x9 1x20
      - series: 'verdict_outcome_causes_total{cause="check_failed",flow="pin",job="verdict",instance="a"}'
        values: 0+2x30
      - {series: 'verdict_checks_total{checker="bank",result="failed",job="verdict",instance="a"}', values: 0+2x30}
      - {series: 'verdict_flow_outcomes_total{state="verified",flow="pin",job="verdict",instance="a"}', values: 0+2x30}
    promql_expr_test:
      - eval_time: 15m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNobodyVerifies", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}]

  - name: "VerdictOpensRefused: refusals without a lasting finding, or a cut-off node's finding, give no page"
    interval: 1m
    input_series:
      - {series: 'verdict_findings{code="opens_refused",severity="critical",job="verdict",instance="a"}', values: 1x20}
      - series: 'verdict_findings{code="opens_refused",severity="critical",job="brief",instance="a"}'
        values: 1 1 0x18
      - series: 'verdict_http_requests_total{route="open_attempt",status="429",job="brief",instance="a"}'
        values: 0+9x20
      - {series: 'verdict_findings{code="opens_refused",severity="critical",job="cut",instance="a"}', values: 1x20}
      - {series: 'verdict_ready{job="cut",instance="a"}', values: 0x20}
      - {series: 'verdict_ready{job="cut",instance="b"}', values: 1x20}
    promql_expr_test:
      - eval_time: 7m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictOpensRefused", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 8m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 20m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictOpensRefused: it outlasts its finding, until a success or for an hour"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="opens_refused",severity="critical",job="verdict",instance="a"}'
        values: 1x9 stale 0x70
      - series: 'verdict_http_requests_total{route="open_attempt",status="201",job="verdict",instance="a"}'
        values: 0x29 1x50
      - {series: 'verdict_findings{code="opens_refused",severity="critical",job="idle",instance="a"}', values: 1x9 0x70}
    promql_expr_test:
      - eval_time: 9m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictOpensRefused", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}, {labels: '{job="idle"}', value: 1}]
      - eval_time: 10m
        expr: *firing
        exp_samples: [{labels: '{job="verdict"}', value: 1}, {labels: '{job="idle"}', value: 1}]
      - eval_time: 29m
        expr: *firing
        exp_samples: [{labels: '{job="verdict"}', value: 1}, {labels: '{job="idle"}', value: 1}]
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{job="idle"}', value: 1}]}
      - {eval_time: 69m, expr: *firing, exp_samples: [{labels: '{job="idle"}', value: 1}]}
      - {eval_time: 70m, expr: *firing, exp_samples: []}

  # Only a knew of the refusals, and its host is down from 15m to 19m. In "repaired", an open succeeds at 17m.
  - name: "VerdictOpensRefused: it stays while the leader's host reboots, and ends with a success"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="opens_refused",severity="critical",job="verdict",instance="a"}'
        values: &finding 1x14 stale _x4 0x20
      - {series: 'process_start_time_seconds{job="verdict",instance="a"}', values: &reboot -86400x14 stale _x4 1200x20}
      - {series: 'process_start_time_seconds{job="verdict",instance="b"}', values: -86400x40}
      - series: 'verdict_http_requests_total{route="open_attempt",status="201",job="verdict",instance="b"}'
        values: 7x40
      - series: 'verdict_findings{code="opens_refused",severity="critical",job="repaired",instance="a"}'
        values: *finding
      - {series: 'process_start_time_seconds{job="repaired",instance="a"}', values: *reboot}
      - {series: 'process_start_time_seconds{job="repaired",instance="b"}', values: -86400x40}
      - series: 'verdict_http_requests_total{route="open_attempt",status="201",job="repaired",instance="b"}'
        values: 7x16 8x23
    promql_expr_test:
      - eval_time: 16m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictOpensRefused", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}, {labels: '{job="repaired"}', value: 1}]
      - {eval_time: 17m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 40m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictOpensRefused: a lost majority pages instead, also just after its return"
    interval: 1m
    input_series:
      - {series: 'up{job="verdict",instance="a"}', values: 1x25}
      - series: 'verdict_findings{code="opens_refused",severity="critical",job="verdict",instance="a"}'
        values: 0x2 1x21 0
      - series: 'verdict_http_requests_total{route="open_attempt",status="503",job="verdict",instance="a"}'
        values: 0+4x15 60x10
      - {series: 'verdict_ready{job="verdict",instance="a"}', values: 0x15 1x10}
    promql_expr_test:
      - eval_time: 25m
        expr: 'count by (alertname) (count_over_time(ALERTS{severity="critical", alertstate="firing"}[1h]))'
        exp_samples: [{labels: '{alertname="VerdictNoMajority"}', value: 1}]

  - name: "VerdictOpensRefused: failing requests page instead"
    interval: 1m
    input_series:
      - {series: 'verdict_ready{job="verdict",instance="a"}', values: 1x25}
      - {series: 'up{job="verdict",instance="a"}', values: 1x25}
      - {series: 'verdict_findings{code="opens_refused",severity="critical",job="verdict",instance="a"}', values: 1x25}
      - series: 'verdict_http_requests_total{route="open_attempt",status="503",job="verdict",instance="a"}'
        values: 0+20x25
    promql_expr_test:
      - eval_time: 25m
        expr: 'count by (alertname) (count_over_time(ALERTS{severity="critical", alertstate="firing"}[1h]))'
        exp_samples: [{labels: '{alertname="VerdictRequestsFailing"}', value: 1}]

  - name: "VerdictOutcomesUndelivered: a receiver's restart, a short pause and a warning are tolerated"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="outcomes_undelivered",severity="critical",job="down",instance="a"}'
        values: 0 1x20
      - series: 'verdict_findings{code="webhook_paused",severity="critical",job="paused",instance="a"}'
        values: 0 1x20
      - series: 'verdict_findings{code="outcomes_undelivered",severity="critical",job="restart",instance="a"}'
        values: 0 1 1 0x18
      - series: 'verdict_findings{code="webhook_paused",severity="critical",job="short",instance="a"}'
        values: 0 1x8 0x10
      - series: 'verdict_findings{code="outcomes_undelivered",severity="warning",job="one",instance="a"}'
        values: 1x20
    promql_expr_test:
      - eval_time: 6m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictOutcomesUndelivered", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{job="down"}', value: 1}]}
      - {eval_time: 10m, expr: *firing, exp_samples: [{labels: '{job="down"}', value: 1}]}
      - eval_time: 12m
        expr: *firing
        exp_samples: [{labels: '{job="down"}', value: 1}, {labels: '{job="paused"}', value: 1}]

  - name: "VerdictOutcomesUndelivered: it outlasts a restart and a pause, and ends with a delivery"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="outcomes_undelivered",severity="critical",job="verdict",instance="a"}'
        values: 1x9 stale 0x30
      - series: 'verdict_findings{code="webhook_paused",severity="critical",job="verdict",instance="a"}'
        values: 0x19 1x9 0x10
      - {series: 'verdict_webhook_lag{webhook="crm",job="verdict",instance="a"}', values: 50x40}
      - {series: 'verdict_webhook_retries{webhook="crm",job="verdict",instance="a"}', values: 1x40}
      - series: 'verdict_webhook_deliveries_total{result="delivered",webhook="crm",job="verdict",instance="a"}'
        values: 0x29 9+9x10
    promql_expr_test:
      - eval_time: 10m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictOutcomesUndelivered", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}]
      - {eval_time: 21m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 29m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 30m, expr: *firing, exp_samples: []}

  # Only a knew of the failures, and its host is down from 15m to 19m. In "repaired", b delivers one item at 17m.
  - name: "VerdictOutcomesUndelivered: it stays while the leader's host reboots, and ends with a delivery"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="outcomes_undelivered",severity="critical",job="verdict",instance="a"}'
        values: &finding 1x14 stale _x4 0x20
      - {series: 'process_start_time_seconds{job="verdict",instance="a"}', values: &reboot -86400x14 stale _x4 1200x20}
      - {series: 'process_start_time_seconds{job="verdict",instance="b"}', values: -86400x40}
      - {series: 'verdict_webhook_retries{webhook="crm",job="verdict",instance="b"}', values: 12x40}
      - series: 'verdict_webhook_deliveries_total{result="delivered",webhook="crm",job="verdict",instance="b"}'
        values: 0x40
      - series: 'verdict_findings{code="outcomes_undelivered",severity="critical",job="repaired",instance="a"}'
        values: *finding
      - {series: 'process_start_time_seconds{job="repaired",instance="a"}', values: *reboot}
      - {series: 'process_start_time_seconds{job="repaired",instance="b"}', values: -86400x40}
      - {series: 'verdict_webhook_retries{webhook="crm",job="repaired",instance="b"}', values: 12x16 11x23}
      - series: 'verdict_webhook_deliveries_total{result="delivered",webhook="crm",job="repaired",instance="b"}'
        values: 0x16 1x23
    promql_expr_test:
      - eval_time: 16m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictOutcomesUndelivered", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}, {labels: '{job="repaired"}', value: 1}]
      - {eval_time: 17m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 40m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictOutcomesUndelivered: an idle webhook does not hold it, and retries hold it for an hour at most"
    interval: 1m
    input_series:
      - series: 'verdict_findings{code="outcomes_undelivered",severity="critical",job="idle",instance="a"}'
        values: 1x9 0x70
      - {series: 'verdict_webhook_lag{webhook="other",job="idle",instance="a"}', values: 50x80}
      - {series: 'verdict_webhook_retries{webhook="other",job="idle",instance="a"}', values: 0x80}
      - series: 'verdict_findings{code="outcomes_undelivered",severity="critical",job="retrying",instance="a"}'
        values: 1x9 0x70
      - {series: 'verdict_webhook_retries{webhook="other",job="retrying",instance="a"}', values: 1x80}
    promql_expr_test:
      - eval_time: 9m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictOutcomesUndelivered", alertstate="firing"})'
        exp_samples: [{labels: '{job="idle"}', value: 1}, {labels: '{job="retrying"}', value: 1}]
      - {eval_time: 10m, expr: *firing, exp_samples: [{labels: '{job="retrying"}', value: 1}]}
      - {eval_time: 68m, expr: *firing, exp_samples: [{labels: '{job="retrying"}', value: 1}]}
      - {eval_time: 70m, expr: *firing, exp_samples: []}

  - name: "VerdictNotMonitored: one of two clusters loses its targets"
    interval: 1m
    input_series:
      - {series: 'up{job="verdict",instance="a"}', values: 1 1 stale}
      - {series: 'up{job="verdict-2",instance="b"}', values: 1x9}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNotMonitored", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictNotMonitored: there never was a target"
    interval: 1m
    input_series:
      - {series: 'up{job="other",instance="a"}', values: 1x5}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNotMonitored", alertstate="firing"})'
        exp_samples: [{labels: '{}', value: 1}]

  - name: "VerdictNoMajority: one ready voter proves a majority, though the others do not respond"
    interval: 1m
    input_series:
      - {series: 'verdict_ready{job="verdict",instance="a"}', values: 1x2 0x2}
      - {series: 'up{job="verdict",instance="a"}', values: 1x5}
      - {series: 'up{job="verdict",instance="b"}', values: 0x5}
    promql_expr_test:
      - eval_time: 3m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictNoMajority", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 4m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictNoMajority: learners do not count"
    interval: 1m
    input_series:
      - {series: 'verdict_ready{job="verdict",instance="a"}', values: 1 1 0x3}
      - {series: 'verdict_ready{job="verdict",instance="b"}', values: 0 0 1x3}
      - {series: 'verdict_learner{job="verdict",instance="b"}', values: 1x5}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNoMajority", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{}', value: 1}]}

  - name: "VerdictNoMajority: no node responds"
    interval: 1m
    input_series:
      - {series: 'up{job="verdict",instance="a"}', values: 0x2}
      - {series: 'up{job="verdict",instance="b"}', values: 1 1 0 0}
      - {series: 'verdict_ready{job="verdict",instance="b"}', values: 1 1 stale}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNoMajority", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{}', value: 1}]}

  - name: "VerdictNodeDown: a restart is tolerated"
    interval: 1m
    input_series:
      - {series: 'up{job="verdict",instance="a"}', values: 0x5}
      - {series: 'up{job="verdict",instance="b"}', values: 1 0 1x3}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNodeDown", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 2m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictNodeRestarting: three restarts, but not one"
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="verdict",instance="a"}', values: 1 2 3 4}
      - {series: 'process_start_time_seconds{job="verdict",instance="b"}', values: 1 2 2 2}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNodeRestarting", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictNodeNotReady: one node is not ready"
    interval: 1m
    input_series:
      - {series: 'verdict_ready{job="verdict",instance="a"}', values: 0x9}
      - {series: 'verdict_ready{job="verdict",instance="b"}', values: 1x9}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNodeNotReady", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictNodeUnhealthy: one node is excluded"
    interval: 1m
    input_series:
      - {series: 'verdict_node_condition{condition="excluded",job="verdict",instance="a"}', values: 1x9}
      - {series: 'verdict_node_condition{condition="excluded",job="verdict",instance="b"}', values: 0x9}
      - {series: 'verdict_node_condition{condition="healthy",job="verdict",instance="a"}', values: 0x9}
      - {series: 'verdict_node_condition{condition="healthy",job="verdict",instance="b"}', values: 1x9}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNodeUnhealthy", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictPeerDisconnected: one link is down"
    interval: 1m
    input_series:
      - {series: 'verdict_peer_connected{peer="3",job="verdict",instance="a"}', values: 0x9}
      - {series: 'verdict_peer_connected{peer="3",job="verdict",instance="b"}', values: 1x9}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictPeerDisconnected", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictLeaderUnstable: a rolling restart is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_raft_leader_changes_total{job="verdict",instance="a"}', values: 0+1x15}
      - {series: 'verdict_raft_leader_changes_total{job="verdict",instance="b"}', values: 0+1x4 4x10}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictLeaderUnstable", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 15m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictLeaderUnstable: re-elections of one node count too"
    interval: 1m
    input_series:
      - {series: 'verdict_raft_leader_changes_total{job="verdict",instance="a"}', values: 1x15}
      - {series: 'verdict_raft_elections_won_total{job="verdict",instance="a"}', values: 1+1x15}
      # It wins every election of a rolling restart.
      - {series: 'verdict_raft_leader_changes_total{job="verdict",instance="b"}', values: 0+1x4 4x10}
      - {series: 'verdict_raft_elections_won_total{job="verdict",instance="b"}', values: 0+1x4 4x10}
      # Both counts are high, and give one alert.
      - {series: 'verdict_raft_leader_changes_total{job="verdict",instance="c"}', values: 0+1x15}
      - {series: 'verdict_raft_elections_won_total{job="verdict",instance="c"}', values: 0+1x15}
    promql_expr_test:
      - eval_time: 15m
        expr: 'count by (instance) (ALERTS{alertname="VerdictLeaderUnstable", alertstate="firing"})'
        exp_samples: [{labels: '{instance="a"}', value: 1}, {labels: '{instance="c"}', value: 1}]

  - name: "VerdictRequestsFailing: failed health checks do not count"
    interval: 1m
    input_series:
      - {series: 'verdict_http_requests_total{route="callback",status="200",job="verdict",instance="a"}', values: 0+90x9}
      - {series: 'verdict_http_requests_total{route="callback",status="200",job="verdict-2",instance="b"}', values: 0+99x9}
      - {series: 'verdict_http_requests_total{route="callback",status="503",job="verdict",instance="a"}', values: 0+10x9}
      - {series: 'verdict_http_requests_total{route="callback",status="503",job="verdict-2",instance="b"}', values: 0+1x9}
      - {series: 'verdict_http_requests_total{route="readyz",status="503",job="verdict-2",instance="b"}', values: 0+60x9}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictRequestsFailing", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictSignaturesFailing: a stray forgery is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_http_requests_total{route="platform_callback",status="200",job="verdict",instance="a"}', values: 0x9}
      - {series: 'verdict_http_requests_total{route="platform_callback",status="200",job="verdict-2",instance="b"}', values: 0+50x9}
      - {series: 'verdict_http_requests_total{route="inbound_callback",status="403",job="verdict",instance="a"}', values: 0+5x9}
      - {series: 'verdict_http_requests_total{route="platform_callback",status="403",job="verdict-2",instance="b"}', values: 0+1x9}
    promql_expr_test:
      - eval_time: 3m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictSignaturesFailing", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 7m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictCommitsSlow: a tenth of the commits is slow"
    interval: 1m
    input_series:
      - {series: 'verdict_commit_duration_seconds_bucket{le="0.536870912",job="verdict",instance="a"}', values: 0+90x15}
      - {series: 'verdict_commit_duration_seconds_bucket{le="0.536870912",job="verdict",instance="b"}', values: 0+100x15}
      - {series: 'verdict_commit_duration_seconds_bucket{le="2.147483648",job="verdict",instance="a"}', values: 0+100x15}
      - {series: 'verdict_commit_duration_seconds_bucket{le="2.147483648",job="verdict",instance="b"}', values: 0+100x15}
      - {series: 'verdict_commit_duration_seconds_bucket{le="+Inf",job="verdict",instance="a"}', values: 0+100x15}
      - {series: 'verdict_commit_duration_seconds_bucket{le="+Inf",job="verdict",instance="b"}', values: 0+100x15}
    promql_expr_test:
      - eval_time: 9m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictCommitsSlow", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 12m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictConnectionsRefused: one refusal"
    interval: 1m
    input_series:
      - {series: 'verdict_http_connections_refused_total{job="verdict",instance="a"}', values: 0x4 1x100}
      - {series: 'verdict_http_connections_refused_total{job="verdict",instance="b"}', values: 7x99}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictConnectionsRefused", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}
      - {eval_time: 20m, expr: *firing, exp_samples: []}

  - name: "VerdictDiskFilling: little is free, or it shrinks fast"
    interval: 1m
    input_series:
      - {series: 'verdict_disk_free_bytes{job="verdict",instance="a"}', values: 1000000x40}
      - {series: 'verdict_disk_free_bytes{job="verdict",instance="b"}', values: 9000000000-9000000x40}
      - {series: 'verdict_disk_free_bytes{job="verdict",instance="c"}', values: 9000000000-1000x40}
    promql_expr_test:
      - eval_time: 20m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictDiskFilling", alertstate="firing"})'
        exp_samples: []
      - eval_time: 35m
        expr: *firing
        exp_samples: [{labels: '{instance="a"}', value: 1}, {labels: '{instance="b"}', value: 1}]

  - name: "VerdictLogTimeWrong: a lead or a leap lasts, but d was only off for a long weekend"
    interval: 1m
    input_series:
      - {series: 'verdict_log_time_lead_seconds{job="a"}', values: 0 3600x5}
      - {series: 'verdict_retention_delay_seconds{job="b"}', values: 0 900000x5}
      - {series: 'verdict_log_time_lead_seconds{job="c"}', values: 0 3600 0x5}
      - {series: 'verdict_retention_delay_seconds{job="d"}', values: 0 400000x5}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictLogTimeWrong", alertstate="firing"})'
        exp_samples: []
      - eval_time: 3m
        expr: *firing
        exp_samples: [{labels: '{job="a"}', value: 1}, {labels: '{job="b"}', value: 1}]

  - name: "VerdictDiskFull: the reserve is in use"
    interval: 1m
    input_series:
      - {series: 'verdict_disk_room{room="enough",job="verdict",instance="a"}', values: 1 0x5}
      - {series: 'verdict_disk_room{room="enough",job="verdict",instance="b"}', values: 1x6}
      - {series: 'verdict_disk_room{room="reserve",job="verdict",instance="a"}', values: 0 1x5}
      - {series: 'verdict_disk_room{room="reserve",job="verdict",instance="b"}', values: 0x6}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictDiskFull", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 2m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictDiskSlow: syncs take 1.5 s, and no write stalls"
    interval: 1m
    input_series:
      - {series: 'verdict_journal_sync_duration_seconds_sum{job="verdict",instance="a"}', values: 0+60x9}
      - {series: 'verdict_journal_sync_duration_seconds_count{job="verdict",instance="a"}', values: 0+40x9}
      - {series: 'verdict_journal_sync_duration_seconds_sum{job="verdict",instance="b"}', values: 0+60x9}
      - {series: 'verdict_journal_sync_duration_seconds_count{job="verdict",instance="b"}', values: 0+9000x9}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictDiskSlow", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictNodeBehind: a catch-up lasts"
    interval: 1m
    input_series:
      - {series: 'verdict_behind{job="verdict",instance="a"}', values: 1x5}
      - {series: 'verdict_behind{job="verdict",instance="b"}', values: 1 1 0x3}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNodeBehind", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 2m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictDiskStalled: a write hangs now"
    interval: 1m
    input_series:
      - {series: 'verdict_disk_stalled{job="verdict",instance="a"}', values: 0 1}
      - {series: 'verdict_disk_stalled{job="verdict",instance="b"}', values: 0 0}
    promql_expr_test:
      - eval_time: 0m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictDiskStalled", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 1m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictDiskStalled: stalls recur between scrapes"
    interval: 1m
    input_series:
      - {series: 'verdict_disk_stalls_total{job="verdict",instance="a"}', values: 0+1x10}
      - {series: 'verdict_disk_stalls_total{job="verdict",instance="b"}', values: 0x4 1x100}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictDiskStalled", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 10m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictCorruptionFound: in the log"
    interval: 1m
    input_series:
      - {series: 'verdict_journal_damages_total{job="verdict",instance="a"}', values: 0x4 1x100}
      - {series: 'verdict_journal_damages_total{job="verdict",instance="b"}', values: 7x99}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictCorruptionFound", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}
      - {eval_time: 70m, expr: *firing, exp_samples: []}

  - name: "VerdictCorruptionFound: by scrubbing"
    interval: 1m
    input_series:
      - {series: 'verdict_scrub_damages_total{files="state",job="verdict",instance="a"}', values: 0x4 1x100}
      - {series: 'verdict_scrub_damages_total{files="state",job="verdict",instance="b"}', values: 7x99}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictCorruptionFound", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictCheckpointFailed: one failure"
    interval: 1m
    input_series:
      - {series: 'verdict_state_failures_total{job="verdict",instance="a"}', values: 0x4 1x100}
      - {series: 'verdict_state_failures_total{job="verdict",instance="b"}', values: 7x99}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictCheckpointFailed", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}
      - {eval_time: 25m, expr: *firing, exp_samples: []}

  - name: "VerdictLogIncomplete: progress is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_log_missing_entries{job="verdict",instance="a"}', values: 50x20}
      - {series: 'verdict_log_missing_entries{job="verdict",instance="b"}', values: 50-1x20}
    promql_expr_test:
      - eval_time: 10m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictLogIncomplete", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 17m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictIntakeOld: a callback waits for over a minute"
    interval: 1m
    input_series:
      - {series: 'verdict_intake_oldest_seconds{job="verdict",instance="a"}', values: 0+60x3}
      - {series: 'verdict_intake_oldest_seconds{job="verdict",instance="b"}', values: 0 30 0}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictIntakeOld", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 2m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictCallbacksLost: by corruption"
    interval: 1m
    input_series:
      - {series: 'verdict_intake_damages_total{job="verdict",instance="a"}', values: 0x4 1x100}
      - {series: 'verdict_intake_damages_total{job="verdict",instance="b"}', values: 7x99}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictCallbacksLost", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}
      - {eval_time: 70m, expr: *firing, exp_samples: []}

  - name: "VerdictCallbacksLost: by refusal"
    interval: 1m
    input_series:
      - {series: 'verdict_intake_not_recorded_total{job="verdict",instance="a"}', values: 0x4 1x100}
      - {series: 'verdict_intake_not_recorded_total{job="verdict",instance="b"}', values: 7x99}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictCallbacksLost", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictNodeDiverged: one node is quarantined"
    interval: 1m
    input_series:
      - {series: 'verdict_node_condition{condition="quarantined",job="verdict",instance="a"}', values: 0 1}
      - {series: 'verdict_node_condition{condition="quarantined",job="verdict",instance="b"}', values: 0 0}
    promql_expr_test:
      - eval_time: 0m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNodeDiverged", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 1m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictStateDisputed: one dispute"
    interval: 1m
    input_series:
      - {series: 'verdict_digest_disputes_total{job="verdict",instance="a"}', values: 0x4 1x100}
      - {series: 'verdict_digest_disputes_total{job="verdict-2",instance="b"}', values: 7x99}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictStateDisputed", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 25m, expr: *firing, exp_samples: []}

  - name: "VerdictClockSkew: against the majority"
    interval: 1m
    input_series:
      - {series: 'verdict_clock_correction_seconds{job="verdict",instance="a"}', values: -30x9}
      - {series: 'verdict_clock_correction_seconds{job="verdict",instance="b"}', values: 0x9}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictClockSkew", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictClockSkew: against one peer"
    interval: 1m
    input_series:
      - {series: 'verdict_peer_clock_offset_seconds{peer="3",job="verdict",instance="a"}', values: -2x9}
      - {series: 'verdict_peer_clock_offset_seconds{peer="3",job="verdict",instance="b"}', values: 0.2x9}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictClockSkew", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictCertificateExpiring: 21 days are left after two minutes"
    interval: 1m
    input_series:
      - {series: 'verdict_certificate_expiry_timestamp_seconds{use="peer",job="verdict",instance="a"}', values: 1814520x5}
      - {series: 'verdict_certificate_expiry_timestamp_seconds{use="peer",job="verdict-2",instance="b"}', values: 7776000x5}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictCertificateExpiring", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictCertificateExpiryImminent: it is renewed after four minutes"
    interval: 1m
    input_series:
      - {series: 'verdict_certificate_expiry_timestamp_seconds{use="http",job="verdict",instance="a"}', values: 259320x3 7776000}
      - {series: 'verdict_certificate_expiry_timestamp_seconds{use="http",job="verdict-2",instance="b"}', values: 864000x5}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictCertificateExpiryImminent", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 4m, expr: *firing, exp_samples: []}

  - name: "a certificate of six days, or of one, is silent until its last quarter"
    interval: 1m
    input_series:
      - {series: 'verdict_certificate_expiry_timestamp_seconds{use="http",job="verdict",instance="a"}', values: 518400x5}
      - {series: 'verdict_certificate_lifetime_seconds{use="http",job="verdict",instance="a"}', values: 518400x5}
      - {series: 'verdict_certificate_expiry_timestamp_seconds{use="peer",job="verdict",instance="a"}', values: 21720x5}
      - {series: 'verdict_certificate_lifetime_seconds{use="peer",job="verdict",instance="a"}', values: 86400x5}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (alertname) (ALERTS{alertname=~"VerdictCertificate.*", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{alertname="VerdictCertificateExpiryImminent"}', value: 1}]}

  # Test time starts at 0, so the files date from before 1970: by 30 days, and by 22 days at c.
  - name: "VerdictErasureOverdue: an old file counts, and a new erasure, a younger file or a rewritten one does not"
    interval: 1m
    input_series:
      - {series: 'verdict_unerased_file_timestamp_seconds{job="verdict",instance="a"}', values: -2592000x19 0x5}
      - {series: 'verdict_unerased_file_timestamp_seconds{job="verdict",instance="b"}', values: 0 -2592000x24}
      - {series: 'verdict_unerased_file_timestamp_seconds{job="verdict",instance="c"}', values: -1900800x25}
    promql_expr_test:
      - eval_time: 14m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictErasureOverdue", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 19m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}
      - {eval_time: 21m, expr: *firing, exp_samples: []}

  - name: "VerdictClientExpiring: one alert for all nodes"
    interval: 1m
    input_series:
      - {series: 'verdict_client_expiry_timestamp_seconds{client="ivr",job="verdict",instance="a"}', values: 1209720x5}
      - {series: 'verdict_client_expiry_timestamp_seconds{client="ivr",job="verdict",instance="b"}', values: 1209720x5}
      - {series: 'verdict_client_expiry_timestamp_seconds{client="app",job="verdict",instance="a"}', values: 7776000x5}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictClientExpiring", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 3m, expr: *firing, exp_samples: [{labels: '{}', value: 1}]}

  - name: "VerdictReloadFailed: a corrected mistake is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_last_reload_successful{job="verdict",instance="a"}', values: 0x9}
      - {series: 'verdict_last_reload_successful{job="verdict",instance="b"}', values: 0 0 1x7}
    promql_expr_test:
      - eval_time: 4m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictReloadFailed", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictRestartNeeded: a prompt restart is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_settings_awaiting_restart{job="verdict",instance="a"}', values: 2x30}
      - {series: 'verdict_settings_awaiting_restart{job="verdict",instance="b"}', values: 2x20 0x9}
    promql_expr_test:
      - eval_time: 29m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictRestartNeeded", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictMayMoveLeftOn: a move is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_may_move{job="verdict",instance="a"}', values: 1x60}
      - {series: 'verdict_may_move{job="verdict",instance="b"}', values: 1x40 0x19}
    promql_expr_test:
      - eval_time: 59m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictMayMoveLeftOn", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 60m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictConfigurationDiffers: a rollout is tolerated, and clusters may differ"
    interval: 1m
    input_series:
      - {series: 'verdict_configuration_hash{job="verdict",instance="a"}', values: 1x20}
      - {series: 'verdict_configuration_hash{job="verdict",instance="b"}', values: 2x17 1x2}
      - {series: 'verdict_configuration_hash{job="verdict",instance="tie"}', values: 5x20}
      - {series: 'verdict_avoids_leading{reason="configured",job="verdict",instance="tie"}', values: 1x20}
      - {series: 'verdict_configuration_hash{job="verdict-test",instance="c"}', values: 4x20}
      - {series: 'verdict_configuration_hash{job="verdict-test",instance="d"}', values: 3x10 4x9}
    promql_expr_test:
      - eval_time: 14m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictConfigurationDiffers", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 15m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}
      - {eval_time: 19m, expr: *firing, exp_samples: []}

  - name: "VerdictPeerHandshakesFailing: the public port does not count"
    interval: 1m
    input_series:
      - {series: 'verdict_tls_handshake_failures_total{port="peer",job="verdict",instance="a"}', values: 0+9x15}
      - {series: 'verdict_tls_handshake_failures_total{port="peer",job="verdict",instance="b"}', values: 0x4 1x100}
      - {series: 'verdict_tls_handshake_failures_total{port="http",job="verdict",instance="b"}', values: 0+9x15}
    promql_expr_test:
      - eval_time: 9m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictPeerHandshakesFailing", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 12m, expr: *firing, exp_samples: [{labels: '{instance="a"}', value: 1}]}

  - name: "VerdictWebhookBehind: a burst is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_webhook_lag{webhook="crm",job="verdict",instance="a"}', values: 3000x15}
      - {series: 'verdict_webhook_lag{webhook="crm",job="verdict",instance="b"}', values: 3000x15}
      - {series: 'verdict_webhook_lag{webhook="app",job="verdict",instance="a"}', values: 3000x4 900x10}
    promql_expr_test:
      - eval_time: 9m
        expr: &firing 'count by (webhook) (ALERTS{alertname="VerdictWebhookBehind", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 10m, expr: *firing, exp_samples: [{labels: '{webhook="crm"}', value: 1}]}

  - name: "VerdictWebhookFailing: a retry that succeeds is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_webhook_retries{webhook="crm",job="verdict",instance="a"}', values: 1x35}
      - {series: 'verdict_webhook_retries{webhook="crm",job="verdict",instance="b"}', values: 1x35}
      - {series: 'verdict_webhook_retries{webhook="app",job="verdict",instance="a"}', values: 1x6 0x28}
    promql_expr_test:
      - eval_time: 29m
        expr: &firing 'count by (webhook) (ALERTS{alertname="VerdictWebhookFailing", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 30m, expr: *firing, exp_samples: [{labels: '{webhook="crm"}', value: 1}]}

  - name: "VerdictWebhookDeadLetters: one is enough"
    interval: 1m
    input_series:
      - {series: 'verdict_webhook_dead_letters{webhook="crm",job="verdict",instance="a"}', values: 0 0 1x3}
      - {series: 'verdict_webhook_dead_letters{webhook="crm",job="verdict",instance="b"}', values: 0 0 1x3}
      - {series: 'verdict_webhook_dead_letters{webhook="app",job="verdict",instance="a"}', values: 0x5}
    promql_expr_test:
      - eval_time: 1m
        expr: &firing 'count by (webhook) (ALERTS{alertname="VerdictWebhookDeadLetters", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 2m, expr: *firing, exp_samples: [{labels: '{webhook="crm"}', value: 1}]}

  - name: "VerdictWebhookPaused: short maintenance is tolerated"
    interval: 1m
    input_series:
      - {series: 'verdict_webhook_paused{webhook="crm",job="verdict",instance="a"}', values: 1x65}
      - {series: 'verdict_webhook_paused{webhook="crm",job="verdict",instance="b"}', values: 1x65}
      - {series: 'verdict_webhook_paused{webhook="app",job="verdict",instance="a"}', values: 1x20 0x44}
    promql_expr_test:
      - eval_time: 59m
        expr: &firing 'count by (webhook) (ALERTS{alertname="VerdictWebhookPaused", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 60m, expr: *firing, exp_samples: [{labels: '{webhook="crm"}', value: 1}]}

  - name: "VerdictWebhookSkipping: an old loss does not count"
    interval: 1m
    input_series:
      - {series: 'verdict_webhook_skipped{webhook="crm",job="verdict",instance="a"}', values: 0 0 0 4x3}
      - {series: 'verdict_webhook_skipped{webhook="crm",job="verdict",instance="b"}', values: 0 0 0 4x3}
      - {series: 'verdict_webhook_skipped{webhook="app",job="verdict",instance="a"}', values: 4x6}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count by (webhook) (ALERTS{alertname="VerdictWebhookSkipping", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 4m, expr: *firing, exp_samples: [{labels: '{webhook="crm"}', value: 1}]}

  - name: "VerdictVerifiedShareFalling: a flood of unanswered calls, but not a share that was always low"
    interval: 1m
    input_series:
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="verified"}'
        values: 0+9x180
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="unreachable"}'
        values: 0+1x120 150+30x59
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="otp",platform="twilio",state="verified"}'
        values: 0+2x180
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="otp",platform="twilio",state="expired"}'
        values: 0+8x180
    promql_expr_test:
      - eval_time: 120m
        expr: &firing 'count by (flow, platform) (ALERTS{alertname="VerdictVerifiedShareFalling", alertstate="firing"})'
        exp_samples: []
      - eval_time: 150m
        expr: *firing
        exp_samples:
          - {labels: '{flow="login",platform="twilio"}', value: 1}
          - {labels: '{flow="login",platform="all"}', value: 1}

  - name: "VerdictVerifiedShareFalling: a small platform fails beside a large one"
    interval: 1m
    input_series:
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="verified"}'
        values: 0+50x180
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="plivo",state="verified"}'
        values: 0+3x120 360x59
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="plivo",state="unreachable"}'
        values: 0x120 3+3x59
    promql_expr_test:
      - eval_time: 120m
        expr: &firing 'count by (flow, platform) (ALERTS{alertname="VerdictVerifiedShareFalling", alertstate="firing"})'
        exp_samples: []
      - eval_time: 150m
        expr: *firing
        exp_samples:
          - {labels: '{flow="login",platform="plivo"}', value: 1}

  - name: "VerdictVerifiedShareFalling: calls no longer arrive"
    interval: 1m
    input_series:
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="verified"}'
        values: 0+9x120 1080x59
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="none",state="verified"}'
        values: 0x180
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="none",state="expired"}'
        values: 0x120 9+9x59
    promql_expr_test:
      - eval_time: 120m
        expr: &firing 'count by (flow, platform) (ALERTS{alertname="VerdictVerifiedShareFalling", alertstate="firing"})'
        exp_samples: []
      - eval_time: 150m
        expr: *firing
        exp_samples:
          - {labels: '{flow="login",platform="all"}', value: 1}

  - name: "VerdictVerifiedShareFalling: too few outcomes, now or before"
    interval: 1m
    input_series:
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="verified"}'
        values: 0+9x120 1080x59
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="expired"}'
        values: 0x120 1+1x59
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="otp",platform="twilio",state="verified"}'
        values: 0 10x179
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="otp",platform="twilio",state="expired"}'
        values: 0x120 9+9x59
    promql_expr_test:
      - eval_time: 120m
        expr: &firing 'count by (flow, platform) (ALERTS{alertname="VerdictVerifiedShareFalling", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 175m, expr: *firing, exp_samples: []}

  - name: "VerdictVerifiedShareFalling: the leader restarts, and another node counts"
    interval: 1m
    input_series:
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="verified"}'
        values: 0+9x120 _ _ 0x57
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="a",flow="login",platform="twilio",state="expired"}'
        values: 0+1x120 _ _ 0x57
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="b",flow="login",platform="twilio",state="verified"}'
        values: 0x120 9+9x59
      - series: 'verdict_flow_outcomes_total{job="verdict",instance="b",flow="login",platform="twilio",state="expired"}'
        values: 0x120 1+1x59
    promql_expr_test:
      - eval_time: 120m
        expr: &firing 'count by (flow, platform) (ALERTS{alertname="VerdictVerifiedShareFalling", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 140m, expr: *firing, exp_samples: []}
      - {eval_time: 175m, expr: *firing, exp_samples: []}

  - name: "VerdictFraudReported: a new report counts, and a restart does not"
    interval: 1m
    input_series:
      - {series: 'verdict_fraud_reports_total{flow="payment",job="verdict",instance="a"}', values: 0 0 0 1x20}
      - {series: 'verdict_fraud_reports_total{flow="otp",job="verdict",instance="a"}', values: 4 4 0x21}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count by (flow) (ALERTS{alertname="VerdictFraudReported", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 4m, expr: *firing, exp_samples: [{labels: '{flow="payment"}', value: 1}]}
      - {eval_time: 20m, expr: *firing, exp_samples: []}

  - name: "VerdictOutcomeDisputed: disputes at two leaders raise one warning, and a restart raises none"
    interval: 1m
    input_series:
      - {series: 'verdict_disputed_outcomes_total{flow="app",job="verdict",instance="a"}', values: 0 0 0 1x20}
      - {series: 'verdict_disputed_outcomes_total{flow="app",job="verdict",instance="b"}', values: 0 0 0 0 1x19}
      - {series: 'verdict_disputed_outcomes_total{flow="otp",job="verdict",instance="c"}', values: 4 4 0x21}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count by (flow) (ALERTS{alertname="VerdictOutcomeDisputed", alertstate="firing", severity="warning"})'
        exp_samples: []
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{flow="app"}', value: 1}]}
      - {eval_time: 20m, expr: *firing, exp_samples: []}

  - name: "VerdictDialLimitReached: a refusal at any node counts, and the other limit does not"
    interval: 1m
    input_series:
      - {series: 'verdict_refusals_total{reason="dial_limit_hour",job="verdict",instance="a"}', values: 4 4 0x21}
      - {series: 'verdict_refusals_total{reason="dial_limit_hour",job="verdict",instance="b"}', values: 0 0 0 1x20}
      - {series: 'verdict_refusals_total{reason="dial_limit_number",job="verdict",instance="a"}', values: 0+1x23}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count(ALERTS{alertname="VerdictDialLimitReached", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 4m, expr: *firing, exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 20m, expr: *firing, exp_samples: []}

  - name: "VerdictNumberLimitReached: a refusal at any node counts, and the other limit does not"
    interval: 1m
    input_series:
      - {series: 'verdict_refusals_total{reason="dial_limit_number",job="verdict",instance="a"}', values: 4 4 0x21}
      - {series: 'verdict_refusals_total{reason="dial_limit_number",job="verdict",instance="b"}', values: 0 0 0 1x20}
      - {series: 'verdict_refusals_total{reason="dial_limit_hour",job="verdict",instance="a"}', values: 0+1x23}
    promql_expr_test:
      - eval_time: 2m
        expr: &firing 'count(ALERTS{alertname="VerdictNumberLimitReached", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 4m, expr: *firing, exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 20m, expr: *firing, exp_samples: []}

  - name: "VerdictNodeWithoutEgress: one node counts, and a carrier that is down for all does not"
    interval: 1m
    input_series:
      - {series: 'verdict_avoids_leading{reason="carrier_unreachable",job="verdict",instance="a"}', values: 1x10}
      - {series: 'verdict_avoids_leading{reason="carrier_unreachable",job="verdict",instance="b"}', values: 0x5 1x4}
      - {series: 'verdict_avoids_leading{reason="carrier_unreachable",job="verdict",instance="tie"}', values: 0x10}
      - {series: 'verdict_raft_role{role="leader",job="verdict",instance="b"}', values: 1x10}
    promql_expr_test:
      - eval_time: 3m
        expr: &firing 'count by (instance) (ALERTS{alertname="VerdictNodeWithoutEgress", alertstate="firing"})'
        exp_samples: [{labels: '{instance="a"}', value: 1}]
      - {eval_time: 9m, expr: *firing, exp_samples: []}

  - name: "VerdictCarrierFailing: a large share counts, and a small share or a single refusal does not"
    interval: 1m
    input_series:
      - {series: 'verdict_dials_total{carrier="main",status="placed",job="verdict",instance="a"}', values: 0+10x45}
      - {series: 'verdict_dials_total{carrier="main",status="refused",job="verdict",instance="b"}', values: 0x10 10+10x14 150x20}
      - {series: 'verdict_dials_total{carrier="busy",status="placed",job="verdict",instance="a"}', values: 0+100x45}
      - {series: 'verdict_dials_total{carrier="busy",status="refused",job="verdict",instance="a"}', values: 0+5x45}
      - {series: 'verdict_dials_total{carrier="idle",status="refused",job="verdict",instance="a"}', values: 0x15 1x30}
    promql_expr_test:
      - eval_time: 10m
        expr: &firing 'count by (carrier) (ALERTS{alertname="VerdictCarrierFailing", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{carrier="main"}', value: 1}]}
      - {eval_time: 45m, expr: *firing, exp_samples: []}

  - name: "VerdictCarrierFailing: an open circuit breaker counts"
    interval: 1m
    input_series:
      - {series: 'verdict_carrier_failing{carrier="main",job="verdict",instance="a"}', values: 1x5}
      - {series: 'verdict_carrier_failing{carrier="spare",job="verdict",instance="a"}', values: 0x5}
    promql_expr_test:
      - {eval_time: 5m, expr: *firing, exp_samples: [{labels: '{carrier="main"}', value: 1}]}

  - name: "VerdictDialsWaiting: a lasting queue counts, and a short one or a brief burst does not"
    interval: 30s
    input_series:
      - {series: 'verdict_dial_wait_seconds{carrier="main",job="verdict",instance="a"}', values: 20x10}
      - {series: 'verdict_dial_wait_seconds{carrier="spare",job="verdict",instance="a"}', values: 2x10}
      - {series: 'verdict_dial_wait_seconds{carrier="idle",job="verdict",instance="a"}', values: 0x8 40 10}
    promql_expr_test:
      - eval_time: 5m
        expr: 'count by (carrier) (ALERTS{alertname="VerdictDialsWaiting", alertstate="firing"})'
        exp_samples: [{labels: '{carrier="main"}', value: 1}]

  - name: "VerdictDialsUnknown: a small share counts, and refusals or a single timeout do not"
    interval: 1m
    input_series:
      - {series: 'verdict_dials_total{carrier="main",status="placed",job="verdict",instance="a"}', values: 0+10x45}
      - {series: 'verdict_dials_total{carrier="main",status="unknown",job="verdict",instance="a"}', values: 0x10 1+1x14 15x20}
      - {series: 'verdict_dials_total{carrier="spare",status="refused",job="verdict",instance="a"}', values: 0+10x45}
      - {series: 'verdict_dials_total{carrier="idle",status="unknown",job="verdict",instance="a"}', values: 0x15 1x30}
    promql_expr_test:
      - eval_time: 10m
        expr: &firing 'count by (carrier) (ALERTS{alertname="VerdictDialsUnknown", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{carrier="main"}', value: 1}]}
      - {eval_time: 45m, expr: *firing, exp_samples: []}

  - name: "VerdictCheckerFailing: a large share counts, and wrong digits, a small share or one caller do not"
    interval: 1m
    input_series:
      - {series: 'verdict_checks_total{checker="bank",result="right",job="verdict",instance="a"}', values: 0+10x45}
      - {series: 'verdict_checks_total{checker="bank",result="failed",job="verdict",instance="b"}', values: 0x10 5+5x14 75x20}
      - {series: 'verdict_checks_total{checker="busy",result="wrong",job="verdict",instance="a"}', values: 0+100x45}
      - {series: 'verdict_checks_total{checker="busy",result="failed",job="verdict",instance="a"}', values: 0+5x45}
      - {series: 'verdict_checks_total{checker="idle",result="failed",job="verdict",instance="a"}', values: 0x19 4x25}
    promql_expr_test:
      - eval_time: 10m
        expr: &firing 'count by (checker) (ALERTS{alertname="VerdictCheckerFailing", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{checker="bank"}', value: 1}]}
      - {eval_time: 45m, expr: *firing, exp_samples: []}

  - name: "VerdictCheckerFailing: it goes on while the few checks of a night fail"
    interval: 1m
    input_series:
      - series: 'verdict_checks_total{checker="bank",result="failed",job="verdict",instance="a"}'
        values: 0+2x5 10x5 11x5 12x5
    promql_expr_test:
      - eval_time: 6m
        expr: &firing 'count by (job) (ALERTS{alertname="VerdictCheckerFailing", alertstate="firing"})'
        exp_samples: [{labels: '{job="verdict"}', value: 1}]
      - {eval_time: 22m, expr: *firing, exp_samples: [{labels: '{job="verdict"}', value: 1}]}

  - name: "VerdictCheckerSlow: lasting slowness counts, and a small share or a single slow check does not"
    interval: 1m
    input_series:
      - {series: 'verdict_check_duration_seconds_bucket{checker="bank",le="0.5",job="verdict",instance="a"}', values: 0+10x10 105+5x14 185+10x19}
      - {series: 'verdict_check_duration_seconds_bucket{checker="bank",le="2",job="verdict",instance="a"}', values: 0+10x45}
      - {series: 'verdict_check_duration_seconds_bucket{checker="bank",le="+Inf",job="verdict",instance="a"}', values: 0+10x45}
      - {series: 'verdict_check_duration_seconds_bucket{checker="busy",le="0.5",job="verdict",instance="a"}', values: 0+99x45}
      - {series: 'verdict_check_duration_seconds_bucket{checker="busy",le="2",job="verdict",instance="a"}', values: 0+100x45}
      - {series: 'verdict_check_duration_seconds_bucket{checker="busy",le="+Inf",job="verdict",instance="a"}', values: 0+100x45}
      - {series: 'verdict_check_duration_seconds_bucket{checker="idle",le="0.5",job="verdict",instance="a"}', values: 0x45}
      - {series: 'verdict_check_duration_seconds_bucket{checker="idle",le="2",job="verdict",instance="a"}', values: 0x21 1x23}
      - {series: 'verdict_check_duration_seconds_bucket{checker="idle",le="+Inf",job="verdict",instance="a"}', values: 0x21 1x23}
    promql_expr_test:
      - eval_time: 15m
        expr: &firing 'count by (checker) (ALERTS{alertname="VerdictCheckerSlow", alertstate="firing"})'
        exp_samples: []
      - {eval_time: 25m, expr: *firing, exp_samples: [{labels: '{checker="bank"}', value: 1}]}
      - {eval_time: 45m, expr: *firing, exp_samples: []}
