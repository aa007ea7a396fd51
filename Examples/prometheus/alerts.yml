# Alert rules for the metrics of dlock-metrics.service. Replace the names, and list this file under rule_files.
# Several machines may export the same names.
groups:
  - name: dlock
    rules:
      # Also fires for a job that has never run. A run that is under way or has failed hides the last success, so the rule
      # looks back.
      - alert: DailyJobNotSucceeding
        expr: |
          max by (name) (dlock_holders{name="report"})
          unless time() - max by (name) (max_over_time(dlock_last_success_timestamp_seconds[1d])) < 25 * 3600
        for: 15m
        annotations:
          summary: "{{ $labels.name }} has not succeeded for a day"

      - alert: MonthlyJobNotSucceeding
        expr: |
          max by (name) (dlock_holders{name="monthly-report"})
          unless time() - max by (name) (max_over_time(dlock_last_success_timestamp_seconds[1d])) < 32 * 86400
        for: 15m
        annotations:
          summary: "{{ $labels.name }} has not succeeded for a month"

      # Fires until a later run has succeeded, also for an at-least-once job.
      - alert: JobFailed
        expr: |
          max by (name) (dlock_last_failure_timestamp_seconds)
          unless max by (name) (max_over_time(dlock_last_success_timestamp_seconds[1d]))
            >= max by (name) (dlock_last_failure_timestamp_seconds)
        annotations:
          summary: "the last run of {{ $labels.name }} failed or was interrupted"

      # A leader holds its lock all the time.
      - alert: LockHeldTooLong
        expr: max by (name) (dlock_oldest_holder_age_seconds{name!="scheduler"}) > 2 * 3600
        annotations:
          summary: "{{ $labels.name }} has been held for more than two hours"

      - alert: NoLeader
        expr: max by (name) (dlock_holders{name="scheduler"}) == 0
        for: 5m
        annotations:
          summary: "{{ $labels.name }} has no leader"

      # While the store is unreachable the file keeps its last values, which can hide the other alerts.
      - alert: LockMetricsStale
        expr: time() - min(node_textfile_mtime_seconds{file=~".*dlock.prom"}) > 600 or absent(dlock_holders)
        for: 5m
        annotations:
          summary: the metrics of dlock are old or missing
