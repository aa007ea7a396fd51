# promtool test rules alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 5m
tests:
  - name: a daily job succeeds at 0 s, and its next run fails
    interval: 5m
    input_series:
      - {series: 'dlock_holders{name="report",instance="a"}', values: 0x400}
      - {series: 'dlock_holders{name="report",instance="b"}', values: 0x400}
      - {series: 'dlock_last_success_timestamp_seconds{name="report",instance="a"}', values: 0x287 stale}
      - {series: 'dlock_last_failure_timestamp_seconds{name="report",instance="a"}', values: _x288 86400x100}
    alert_rule_test:
      - {alertname: JobFailed, eval_time: 23h}
      - alertname: JobFailed
        eval_time: 24h
        exp_alerts:
          - exp_labels: {name: report}
            exp_annotations: {summary: the last run of report failed or was interrupted}
      - {alertname: DailyJobNotSucceeding, eval_time: 24h55m}
      - alertname: DailyJobNotSucceeding
        eval_time: 25h20m
        exp_alerts:
          - exp_labels: {name: report}
            exp_annotations: {summary: report has not succeeded for a day}

  - name: an attempt fails at 1 h, its retry succeeds at 2 h, and the next run is under way from 3 h on
    interval: 5m
    input_series:
      - {series: 'dlock_last_success_timestamp_seconds{name="clean-up"}', values: 0x23 7200x11 stale}
      - {series: 'dlock_last_failure_timestamp_seconds{name="clean-up"}', values: _x12 3600x48}
    alert_rule_test:
      - alertname: JobFailed
        eval_time: 1h30m
        exp_alerts:
          - exp_labels: {name: clean-up}
            exp_annotations: {summary: the last run of clean-up failed or was interrupted}
      - {alertname: JobFailed, eval_time: 2h30m}
      - {alertname: JobFailed, eval_time: 4h}

  - name: a monthly job succeeded 31 days before the start, and a daily one has never run
    interval: 5m
    input_series:
      - {series: 'dlock_holders{name="monthly-report"}', values: 0x400}
      - {series: 'dlock_last_success_timestamp_seconds{name="monthly-report"}', values: -2678400x400}
      - {series: 'dlock_holders{name="report"}', values: 0x400}
    alert_rule_test:
      - {alertname: MonthlyJobNotSucceeding, eval_time: 23h}
      - alertname: MonthlyJobNotSucceeding
        eval_time: 25h
        exp_alerts:
          - exp_labels: {name: monthly-report}
            exp_annotations: {summary: monthly-report has not succeeded for a month}
      - alertname: DailyJobNotSucceeding
        eval_time: 20m
        exp_alerts:
          - exp_labels: {name: report}
            exp_annotations: {summary: report has not succeeded for a day}

  - name: a lock stays held, the leader goes after 3 h, and the file is not written after 4 h
    interval: 5m
    input_series:
      - {series: 'dlock_oldest_holder_age_seconds{name="deploy"}', values: 0+300x60}
      - {series: 'dlock_oldest_holder_age_seconds{name="scheduler"}', values: 0+300x35 0x24}
      - {series: 'dlock_holders{name="scheduler"}', values: 1x35 0x24}
      - {series: 'node_textfile_mtime_seconds{file="/var/lib/dlock.prom"}', values: 0+300x48 14400x12}
    alert_rule_test:
      - {alertname: LockHeldTooLong, eval_time: 2h}
      - alertname: LockHeldTooLong
        eval_time: 2h30m
        exp_alerts:
          - exp_labels: {name: deploy}
            exp_annotations: {summary: deploy has been held for more than two hours}
      - {alertname: NoLeader, eval_time: 3h}
      - alertname: NoLeader
        eval_time: 3h10m
        exp_alerts:
          - exp_labels: {name: scheduler}
            exp_annotations: {summary: scheduler has no leader}
      - {alertname: LockMetricsStale, eval_time: 4h}
      - alertname: LockMetricsStale
        eval_time: 4h30m
        exp_alerts:
          - exp_annotations: {summary: the metrics of dlock are old or missing}

  - name: one of two exporters is stale, and still reports a leader
    interval: 1m
    input_series:
      - {series: 'dlock_holders{name="scheduler",instance="a"}', values: 1x30}
      - {series: 'node_textfile_mtime_seconds{file="dlock.prom",instance="a"}', values: 0x30}
      - {series: 'node_textfile_mtime_seconds{file="dlock.prom",instance="b"}', values: 0+60x30}
    alert_rule_test:
      - alertname: LockMetricsStale
        eval_time: 30m
        exp_alerts:
          - exp_annotations: {summary: the metrics of dlock are old or missing}
