# Load this file only if you run the job in ../backup, because it also alerts when the job's metric is missing.
# With several clusters, repeat absent() with the instance of each job.
groups:
  - name: verdict-backup
    rules:
      # A day between runs, and two hours for a slow one.
      - alert: VerdictBackupOverdue
        expr: |
          time() - verdict_backup_last_success_timestamp_seconds > 26 * 3600
          or absent(verdict_backup_last_success_timestamp_seconds)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backup job has reported no success for 26 hours, or its metric is missing."
          runbook_url: docs/operate/recover.md#back-up
