# Prometheus alert rules for Verdict. They expect one scrape job per cluster, whose name starts with "verdict".
#
# Each runbook_url is relative to Verdict's repository. To make it a link, put the address of your copy in front:
#   sed -i 's|runbook_url: docs/|runbook_url: https://git.example/verdict/docs/|' alerts.yml
#
# A critical alert is a page. One cause should give one page, so most pages are for a whole cluster, and a symptom stays
# quiet while its cause pages.
groups:
  - name: verdict-symptoms
    rules:
      # The nodes decide what keeps failing. Each lists the whole cluster's findings, unless it is cut off.
      - record: code:verdict_critical_findings:max
        expr: |
          max by (job, code) (
            verdict_findings{severity="critical"} unless on (job, instance) max_over_time(verdict_ready[2m]) == 0
          )

      # Only a finding starts one of the next three pages. A node forgets its results when it stops, so the last `or` of
      # each keeps a firing page until a success, for at most an hour.

      # Every node sees each outcome, so VerdictNobodyVerifies needs that only after a restart.
      # While no node responds there is no start time, so the first minutes of that count as a restart too.
      - record: job:verdict_restarting:group
        expr: |
          group by (job) (
            time() - process_start_time_seconds < 3600
            or last_over_time(process_start_time_seconds[5m]) unless on (job) process_start_time_seconds
          )

      # A failing checker pages for its own flows. After an outage, the first success can take a few minutes.
      - alert: VerdictNobodyVerifies
        expr: |
          group by (job) (
            code:verdict_critical_findings:max{code="nobody_verifies"} > 0
              unless on (job) code:verdict_critical_findings:max{code="nobody_verifies"} <= on (job) count by (job) (
                sum by (job, flow) (increase(verdict_outcome_causes_total{cause="check_failed"}[1h])) > 0
                and on (job) ALERTS{alertname="VerdictCheckerFailing", alertstate="firing"}
                unless on (job, flow) increase(verdict_flow_outcomes_total{state="verified"}[3m]) > 0
              )
            or increase(verdict_flow_outcomes_total{state!="verified"}[1h]) > 0
              and on (job) ALERTS{alertname="VerdictNobodyVerifies", alertstate="firing"}
              and on (job) job:verdict_restarting:group
              unless on (job, flow) increase(verdict_flow_outcomes_total{state="verified"}[5m]) > 0
          )
          unless on (job) max_over_time(ALERTS{alertname="VerdictNoMajority", alertstate="firing"}[10m])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Callers fail and nobody verifies in a flow; verdict status names it."
          runbook_url: docs/operate/troubleshoot-calls.md#nobody-verifies

      # This waits longer than VerdictRequestsFailing, so that the cause pages first.
      - alert: VerdictOpensRefused
        expr: |
          group by (job) (
            code:verdict_critical_findings:max{code="opens_refused"} > 0
            or ALERTS{alertname="VerdictOpensRefused", alertstate="firing"}
              and on (job) max_over_time(code:verdict_critical_findings:max{code="opens_refused"}[1h]) > 0
              unless on (job) increase(verdict_http_requests_total{route="open_attempt", status=~"2.."}[5m]) > 0
          )
          unless on (job) max_over_time(ALERTS{
            alertname=~"VerdictNoMajority|VerdictRequestsFailing|VerdictDialLimitReached", alertstate="firing"}[10m])
        for: 8m
        labels: {severity: critical}
        annotations:
          summary: "Every open is refused, so no verification can begin."
          runbook_url: docs/operate/troubleshoot-calls.md#opens-are-refused

      # An operator may pause a webhook for maintenance, so a pause gets 5 minutes more.
      # After a receiver's short outage, the second retry comes 305 s after the first failure, and must pre-empt the page.
      - alert: VerdictOutcomesUndelivered
        expr: |
          group by (job) (
            code:verdict_critical_findings:max{code="outcomes_undelivered"} > 0
            or min_over_time(code:verdict_critical_findings:max{code="webhook_paused"}[5m]) > 0
            or verdict_webhook_retries > 0
              and on (job) ALERTS{alertname="VerdictOutcomesUndelivered", alertstate="firing"}
              and on (job) max_over_time(
                code:verdict_critical_findings:max{code=~"outcomes_undelivered|webhook_paused"}[1h]) > 0
              unless on (job, webhook) increase(verdict_webhook_deliveries_total{result="delivered"}[5m]) > 0
          )
          unless on (job) max_over_time(ALERTS{alertname="VerdictNoMajority", alertstate="firing"}[10m])
        for: 5m30s
        labels: {severity: critical}
        annotations:
          summary: "Nothing is delivered to a webhook, and items wait. Run verdict webhook list."
          runbook_url: docs/operate/troubleshoot-calls.md#webhooks

      # Without targets, every other alert resolves. Silence this one for a day when you retire a cluster.
      - alert: VerdictNotMonitored
        expr: |
          group by (job) (max_over_time(up{job=~"verdict.*"}[1d])) unless on (job) up{job=~"verdict.*"}
          or on () absent(up{job=~"verdict.*"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus has no node of the cluster among its targets, so no other alert can fire."
          runbook_url: docs/operate/troubleshoot-nodes.md#no-node-is-monitored

  - name: verdict-availability
    rules:
      # A voter is ready only while it can commit, so one proves a majority, even if Prometheus reaches no other.
      - alert: VerdictNoMajority
        expr: |
          group by (job) (verdict_ready or up{job=~"verdict.*"})
          unless on (job) (verdict_ready == 1 unless verdict_learner == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Prometheus reaches no voter that is ready, so nothing new may be decided."
          runbook_url: docs/operate/troubleshoot-calls.md#requests-fail

      - alert: VerdictNodeDown
        expr: up{job=~"verdict.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not respond to scrapes."
          runbook_url: docs/operate/troubleshoot-nodes.md#a-node-exits

      - alert: VerdictNodeRestarting
        expr: changes(process_start_time_seconds{job=~"verdict.*"}[30m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times in 30 minutes."
          runbook_url: docs/operate/troubleshoot-nodes.md#a-node-exits

      - alert: VerdictNodeNotReady
        expr: verdict_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot commit."
          runbook_url: docs/operate/troubleshoot-calls.md#requests-fail

      - alert: VerdictNodeBehind
        expr: verdict_behind == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is behind its leader; stop no other node."
          runbook_url: docs/operate/troubleshoot-nodes.md#network

      - alert: VerdictNodeUnhealthy
        expr: verdict_node_condition{condition!~"healthy|quarantined"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $labels.condition }}."
          runbook_url: docs/operate/troubleshoot-nodes.md#node-conditions

      - alert: VerdictPeerDisconnected
        expr: verdict_peer_connected == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no link to node {{ $labels.peer }}."
          runbook_url: docs/operate/troubleshoot-nodes.md#network

      - alert: VerdictLeaderUnstable
        # A starved leader may win each election that its pauses cause, which is no change of leader.
        expr: |
          increase(verdict_raft_leader_changes_total[15m]) > 6
          or increase(verdict_raft_elections_won_total[15m]) > 6
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw more than 6 leader changes or re-elections in 15 minutes."
          runbook_url: docs/operate/troubleshoot-nodes.md#network

  - name: verdict-requests
    rules:
      - alert: VerdictRequestsFailing
        expr: |
          max by (job) (
            sum by (job, instance) (rate(verdict_http_requests_total{
              route=~"open_attempt|show_attempt|callback|(platform|inbound)_callback|timeline", status=~"5.."}[5m]))
            / sum by (job, instance) (rate(verdict_http_requests_total{
              route=~"open_attempt|show_attempt|callback|(platform|inbound)_callback|timeline"}[5m])) > 0.05
          )
          unless on (job) ALERTS{alertname="VerdictNoMajority", alertstate="firing"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A node fails {{ $value | humanizePercentage }} of its requests."
          runbook_url: docs/operate/troubleshoot-calls.md#requests-fail

      # Anybody can send a bad signature, so this does not page. If callers fail, VerdictNobodyVerifies does.
      - alert: VerdictSignaturesFailing
        expr: |
          (sum by (job) (increase(verdict_http_requests_total{route=~"(platform|inbound)_callback", status="403"}[30m])) >= 20)
            / sum by (job) (increase(verdict_http_requests_total{route=~"(platform|inbound)_callback"}[30m])) > 0.1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The signatures of {{ $value | humanizePercentage }} of platform callbacks are refused."
          runbook_url: docs/operate/troubleshoot-calls.md#a-signature-is-refused

      - alert: VerdictCommitsSlow
        expr: histogram_quantile(0.99, rate(verdict_commit_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} for a commit at the 99th percentile."
          runbook_url: docs/operate/troubleshoot-nodes.md#network

      - alert: VerdictConnectionsRefused
        expr: increase(verdict_http_connections_refused_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has reached its connection limit."
          runbook_url: docs/operate/troubleshoot-calls.md#requests-fail

  - name: verdict-outcomes
    interval: 1m
    rules:
      # Only the leader counts an outcome, so the nodes are summed.
      - record: flow_platform_state:verdict_flow_outcomes:increase30m
        expr: sum by (job, flow, platform, state) (increase(verdict_flow_outcomes_total[30m]))

      # Calls that never connect have the platform "none". Only the flow's total, "all", shows that they grow.
      - record: flow_platform_state:verdict_flow_outcomes:increase30m
        expr: sum by (job, flow, state) (increase(verdict_flow_outcomes_total[30m]))
        labels: {platform: all}

      - record: flow_platform:verdict_flow_outcomes:increase30m
        expr: sum without (state) (flow_platform_state:verdict_flow_outcomes:increase30m)

      - record: flow_platform:verdict_verified_outcomes:increase30m
        expr: sum without (state) (flow_platform_state:verdict_flow_outcomes:increase30m{state="verified"})

      # The last 30 minutes against the day before the last hour. Each outcome is in 30 samples, so 3000 are 100.
      - alert: VerdictVerifiedShareFalling
        expr: |
          flow_platform:verdict_verified_outcomes:increase30m / flow_platform:verdict_flow_outcomes:increase30m
            < 0.7 * sum_over_time(flow_platform:verdict_verified_outcomes:increase30m[1d] offset 1h)
                  / sum_over_time(flow_platform:verdict_flow_outcomes:increase30m[1d] offset 1h)
          and flow_platform:verdict_flow_outcomes:increase30m >= 50
          and sum_over_time(flow_platform:verdict_flow_outcomes:increase30m[1d] offset 1h) >= 3000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The verified share of flow {{ $labels.flow }} (platform: {{ $labels.platform }}) has fallen to
            {{ $value | humanizePercentage }}.
          runbook_url: docs/operate/troubleshoot-calls.md#fewer-attempts-are-verified

      - alert: VerdictFraudReported
        expr: sum by (job, flow) (increase(verdict_fraud_reports_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A caller reported fraud in flow {{ $labels.flow }}."
          runbook_url: docs/operate/troubleshoot-calls.md#fraud-is-reported

      # Only the leader counts a dispute, so the nodes are summed.
      - alert: VerdictOutcomeDisputed
        expr: sum by (job, flow) (increase(verdict_disputed_outcomes_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "A sender reported another outcome for a decided attempt of flow {{ $labels.flow }}."
          runbook_url: docs/operate/troubleshoot-calls.md#an-outcome-is-disputed

  - name: verdict-dialing
    rules:
      # Only the node that received a request counts its refusal, so the nodes are summed.
      - alert: VerdictDialLimitReached
        expr: sum by (job) (increase(verdict_refusals_total{reason="dial_limit_hour"}[10m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Calls are refused, because the cluster has reached dialing.max_calls_per_hour."
          runbook_url: docs/operate/troubleshoot-calls.md#calls-are-not-placed

      - alert: VerdictNumberLimitReached
        expr: sum by (job) (increase(verdict_refusals_total{reason="dial_limit_number"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Calls to a number are refused, because it has reached dialing.max_calls."
          runbook_url: docs/operate/troubleshoot-calls.md#calls-are-not-placed

      # If no node reaches a service, the carrier's or the webhook's alert fires instead.
      - alert: VerdictNodeWithoutEgress
        expr: |
          verdict_avoids_leading{reason=~".+_unreachable"} == 1
          and on (job, reason) (verdict_avoids_leading == 0 and on (job, instance) verdict_raft_role{role="leader"} == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot call out ({{ $labels.reason }}), so it avoids leading."
          runbook_url: docs/operate/troubleshoot-calls.md#a-node-cannot-call-out

      # A few refusals are normal, since people mistype numbers.
      - alert: VerdictCarrierFailing
        expr: |
          sum by (job, carrier) (increase(verdict_dials_total{status=~"refused|unknown"}[15m]))
            / sum by (job, carrier) (increase(verdict_dials_total[15m])) > 0.25
          and sum by (job, carrier) (increase(verdict_dials_total{status=~"refused|unknown"}[15m])) >= 5
          or max by (job, carrier) (verdict_carrier_failing) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The carrier {{ $labels.carrier }} is failing, or refuses many dials."
          runbook_url: docs/operate/troubleshoot-calls.md#calls-are-not-placed

      - alert: VerdictDialsWaiting
        expr: max by (job, carrier) (verdict_dial_wait_seconds) > 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Dials wait for up to {{ $value }} s for the carrier {{ $labels.carrier }}."
          runbook_url: docs/operate/troubleshoot-calls.md#calls-are-not-placed

      # An unknown dial has no failover, so a smaller share matters.
      - alert: VerdictDialsUnknown
        expr: |
          sum by (job, carrier) (increase(verdict_dials_total{status="unknown"}[15m]))
            / sum by (job, carrier) (increase(verdict_dials_total[15m])) > 0.05
          and sum by (job, carrier) (increase(verdict_dials_total{status="unknown"}[15m])) >= 3
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the dials through {{ $labels.carrier }} may have placed no call."
          runbook_url: docs/operate/troubleshoot-calls.md#calls-are-not-placed

  - name: verdict-checkers
    rules:
      # One caller can have four failed checks, so it takes more than one. The share alone keeps it firing.
      - alert: VerdictCheckerFailing
        expr: |
          sum by (job, checker) (increase(verdict_checks_total{result="failed"}[10m]))
            / sum by (job, checker) (increase(verdict_checks_total[10m])) > 0.1
          and on (job, checker) (
            sum by (job, checker) (increase(verdict_checks_total{result="failed"}[10m])) >= 5
            or ALERTS{alertname="VerdictCheckerFailing", alertstate="firing"}
          )
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the checks by {{ $labels.checker }} fail."
          runbook_url: docs/operate/troubleshoot-calls.md#checks-fail-or-are-slow

      # A second is half of the default timeout_ms. A single slow check leaves the window before the alert fires.
      - alert: VerdictCheckerSlow
        expr: |
          histogram_quantile(0.95, sum by (job, checker, le) (rate(verdict_check_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "5% of the checks by {{ $labels.checker }} take over {{ $value | humanizeDuration }}."
          runbook_url: docs/operate/troubleshoot-calls.md#checks-fail-or-are-slow

  - name: verdict-storage
    rules:
      - alert: VerdictDiskFilling
        expr: verdict_disk_free_bytes < 1e9 or predict_linear(verdict_disk_free_bytes[6h], 3 * 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 1 GB free, or will be full within three days."
          runbook_url: docs/operate/troubleshoot-nodes.md#disks

      - alert: VerdictDiskFull
        expr: verdict_disk_room{room="enough"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no space for another log segment."
          runbook_url: docs/operate/troubleshoot-nodes.md#disks

      - alert: VerdictDiskStalled
        expr: verdict_disk_stalled == 1 or increase(verdict_disk_stalls_total[10m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "Writes hang on the disk of {{ $labels.instance }}."
          runbook_url: docs/operate/troubleshoot-nodes.md#disks

      # The other nodes hide a slow disk until one of them fails.
      - alert: VerdictDiskSlow
        expr: |
          rate(verdict_journal_sync_duration_seconds_sum[3m]) / rate(verdict_journal_sync_duration_seconds_count[3m])
            >= 0.2
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "A sync takes {{ $value | humanizeDuration }} on the disk of {{ $labels.instance }}."
          runbook_url: docs/operate/troubleshoot-nodes.md#disks

      - alert: VerdictCorruptionFound
        expr: increase(verdict_journal_damages_total[1h]) > 0 or increase(verdict_scrub_damages_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found corruption on its disk."
          runbook_url: docs/operate/troubleshoot-nodes.md#disks

      - alert: VerdictCheckpointFailed
        expr: increase(verdict_state_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not write a checkpoint or compact its state."
          runbook_url: docs/operate/troubleshoot-nodes.md#disks

      # An erasure makes older files due at once, so a value that has lately changed gets two days.
      - alert: VerdictErasureOverdue
        expr: |
          time() - (verdict_unerased_file_timestamp_seconds != 0) > 23 * 86400
          and changes(verdict_unerased_file_timestamp_seconds[2d]) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is late in rewriting data files that may hold erased bytes."
          runbook_url: docs/operate/troubleshoot-nodes.md#erased-data-remains

      - alert: VerdictLogIncomplete
        expr: verdict_log_missing_entries > 0 and delta(verdict_log_missing_entries[10m]) >= 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot fetch {{ $value }} missing log entries."
          runbook_url: docs/operate/troubleshoot-nodes.md#disks

      - alert: VerdictIntakeOld
        expr: verdict_intake_oldest_seconds > 60
        labels: {severity: warning}
        annotations:
          summary: "Acknowledged callbacks exist only on {{ $labels.instance }}."
          runbook_url: docs/operate/troubleshoot-nodes.md#intake

      - alert: VerdictCallbacksLost
        expr: increase(verdict_intake_damages_total[1h]) > 0 or increase(verdict_intake_not_recorded_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} may have lost an acknowledged status callback."
          runbook_url: docs/operate/troubleshoot-nodes.md#intake

      - alert: VerdictNodeDiverged
        expr: verdict_node_condition{condition="quarantined"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The state of {{ $labels.instance }} differs from the majority's."
          runbook_url: docs/operate/troubleshoot-nodes.md#a-node-has-diverged

      - alert: VerdictStateDisputed
        expr: max by (job) (increase(verdict_digest_disputes_total[15m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "No majority of the nodes agrees on the state."
          runbook_url: docs/operate/troubleshoot-nodes.md#a-node-has-diverged

      # Retention also waits after a few days without running. A longer leap may be a wrong date, which deletes data.
      - alert: VerdictLogTimeWrong
        expr: max by (job) (verdict_log_time_lead_seconds > 0 or verdict_retention_delay_seconds > 7 * 86400)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Log time and the clocks differ. Check the clocks, then verdict status."
          runbook_url: docs/operate/troubleshoot-nodes.md#clocks

      - alert: VerdictClockSkew
        expr: abs(verdict_clock_correction_seconds) > 0 or abs(verdict_peer_clock_offset_seconds) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from a peer's by {{ $value | humanizeDuration }}."
          runbook_url: docs/operate/troubleshoot-nodes.md#clocks

  - name: verdict-credentials
    rules:
      # A cluster's certificates are usually issued together, so they share one alert.
      # A short-lived certificate counts only in the last quarter of its life.
      - record: job:verdict_certificate_seconds_left:min
        expr: |
          min by (job) (
            verdict_certificate_expiry_timestamp_seconds - time()
            unless verdict_certificate_expiry_timestamp_seconds - time() >= verdict_certificate_lifetime_seconds / 4
          )

      - alert: VerdictCertificateExpiring
        expr: 3 * 86400 <= job:verdict_certificate_seconds_left:min < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate has {{ $value | humanizeDuration }} left; verdict status names it."
          runbook_url: docs/operate/troubleshoot-calls.md#certificates-and-clients

      - alert: VerdictCertificateExpiryImminent
        expr: job:verdict_certificate_seconds_left:min < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: "A certificate has less than 3 days left; verdict status names it."
          runbook_url: docs/operate/troubleshoot-calls.md#certificates-and-clients

      - alert: VerdictClientExpiring
        expr: min by (job, client) (verdict_client_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "Client {{ $labels.client }} has less than 14 days left."
          runbook_url: docs/operate/troubleshoot-calls.md#certificates-and-clients

      - alert: VerdictReloadFailed
        expr: verdict_last_reload_successful == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused its new settings, secrets or certificates, and may fail to restart."
          runbook_url: docs/operate/troubleshoot-calls.md#certificates-and-clients

      - alert: VerdictRestartNeeded
        expr: verdict_settings_awaiting_restart > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has changed settings that only a restart applies."
          runbook_url: docs/operate/troubleshoot-nodes.md#settings

      - alert: VerdictMayMoveLeftOn
        expr: verdict_may_move == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} still has journal.may_move on, so it would accept an outdated copy of its data."
          runbook_url: docs/operate/troubleshoot-nodes.md#settings

      - alert: VerdictConfigurationDiffers
        # A tie-breaker has no carriers or webhooks.
        expr: |
          count by (job) (count_values by (job) ("hash",
            verdict_configuration_hash unless on (job, instance) verdict_avoids_leading{reason="configured"} == 1)) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The nodes run with different settings, so a request's result can depend on its node."
          runbook_url: docs/operate/troubleshoot-calls.md#requests-fail

      - alert: VerdictPeerHandshakesFailing
        expr: rate(verdict_tls_handshake_failures_total{port="peer"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "TLS handshakes with peers keep failing at {{ $labels.instance }}."
          runbook_url: docs/operate/troubleshoot-calls.md#certificates-and-clients

  - name: verdict-webhooks
    rules:
      - alert: VerdictWebhookBehind
        expr: max by (job, webhook) (verdict_webhook_lag) > 2000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Webhook {{ $labels.webhook }} is more than 2000 items behind."
          runbook_url: docs/operate/troubleshoot-calls.md#webhooks

      - alert: VerdictWebhookFailing
        expr: max by (job, webhook) (verdict_webhook_retries) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Deliveries to webhook {{ $labels.webhook }} keep failing."
          runbook_url: docs/operate/troubleshoot-calls.md#webhooks

      - alert: VerdictWebhookDeadLetters
        expr: max by (job, webhook) (verdict_webhook_dead_letters) > 0
        labels: {severity: warning}
        annotations:
          summary: "Webhook {{ $labels.webhook }} has items that are no longer retried."
          runbook_url: docs/operate/troubleshoot-calls.md#webhooks

      - alert: VerdictWebhookPaused
        expr: max by (job, webhook) (verdict_webhook_paused) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Webhook {{ $labels.webhook }} has been paused for an hour."
          runbook_url: docs/operate/troubleshoot-calls.md#webhooks

      - alert: VerdictWebhookSkipping
        expr: delta(max by (job, webhook) (verdict_webhook_skipped)[1h:1m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Items were forgotten before they reached webhook {{ $labels.webhook }}."
          runbook_url: docs/operate/troubleshoot-calls.md#webhooks
