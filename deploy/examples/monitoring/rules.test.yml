# promtool test rules deploy/examples/monitoring/rules.test.yml
rule_files: [rules.yml]
# The interval is long because one rule fires only after a day.
evaluation_interval: 5m

tests:
  - name: fires no alerts for a healthy cluster
    interval: 1m
    input_series:
      - { series: 'up{job="skeind", instance="m1"}', values: 1x60 }
      - { series: 'swarm_manager_leader{instance="m1"}', values: 1x60 }
      - { series: 'swarm_manager_leader{instance="m2"}', values: 0x60 }
      - { series: 'skein_build_info{instance="m1", version="1"}', values: 1x60 }
      - { series: 'skein_manager_reachable{node="m1"}', values: 1x60 }
      - { series: 'skein_manager_reachable{node="m2"}', values: 1x60 }
      - { series: 'skein_manager_reachable{node="m3"}', values: 1x60 }
      - { series: 'swarm_manager_nodes{state="down"}', values: 0x60 }
      - { series: 'skein_node_locked{instance="m3"}', values: 0x60 }
      - { series: 'skein_service_tasks_running{service="web"}', values: 2x60 }
      - { series: 'skein_service_tasks_desired{service="web"}', values: 2x60 }
      # A weekly backup, and a standby copy that is being made. The clock of these tests starts at 0.
      - { series: 'skein_backup_last_success_timestamp_seconds{service="db"}', values: -500000x60 }
      - { series: 'skein_backup_overdue{service="db"}', values: 0x60 }
      - { series: 'skein_standby_age_seconds{service="db"}', values: -1x60 }
      - { series: 'skein_standby_degraded{service="db"}', values: 0x60 }
      # A canary that waits, and a manual rollback.
      - { series: 'skein_service_update_state{service="web", state="paused"}', values: 1x60 }
      - { series: 'skein_service_update_failed{service="web"}', values: 0x60 }
      - { series: 'skein_service_update_state{service="api", state="rollback_completed"}', values: _x30 1x30 }
      - { series: 'skein_job_last_run{service="dump", outcome="complete"}', values: 1x60 }
      - { series: 'skein_task_oom_kills_total{service="web", task="web.1", node="w1"}', values: 3x60 }
      - { series: 'skein_certificate_expiry_timestamp_seconds{service="web"}', values: 2592000x60 }
      - { series: 'skein_certificate_order_failed{service="web"}', values: 0x60 }
      - { series: 'skein_proxy_up{node="w1"}', values: 1x60 }
      - { series: 'skein_route_requests_total{service="web", node="w1"}', values: 0+100x60 }
      - { series: 'skein_route_responses_5xx_total{service="web", node="w1"}', values: 0+1x60 }
      - { series: 'skein_machine_disk_used_bytes{node="w1"}', values: 80x60 }
      - { series: 'skein_machine_disk_size_bytes{node="w1"}', values: 100x60 }
      - { series: 'skein_machine_memory_bytes{node="w1"}', values: 80x60 }
      - { series: 'skein_machine_memory_size_bytes{node="w1"}', values: 100x60 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1h, exp_samples: [] }

  - name: fires each alert when its condition holds
    interval: 1m
    input_series:
      - { series: 'up{job="skeind", instance="m3"}', values: 0x1500 }
      - { series: 'swarm_manager_leader{instance="m1"}', values: 0x1500 }
      - { series: 'skein_build_info{instance="m1", version="1"}', values: 1x1500 }
      - { series: 'skein_build_info{instance="m2", version="2"}', values: 1x1500 }
      - { series: 'skein_manager_reachable{node="m1"}', values: 1x1500 }
      - { series: 'skein_manager_reachable{node="m2"}', values: 1x1500 }
      - { series: 'skein_manager_reachable{node="m3"}', values: 0x1500 }
      - { series: 'swarm_manager_nodes{state="down"}', values: 1x1500 }
      - { series: 'skein_node_locked{instance="m3"}', values: 1x1500 }
      - { series: 'skein_manager_disk_full{instance="m3"}', values: 1x1500 }
      - { series: 'skein_node_condition{node="m3", condition="flapping"}', values: 1x1500 }
      - { series: 'skein_node_disk_full{node="m3", directory="/var/lib/skein"}', values: 1x1500 }
      - { series: 'skein_service_tasks_running{service="web"}', values: 1x1500 }
      - { series: 'skein_service_tasks_desired{service="web"}', values: 2x1500 }
      - { series: 'skein_service_update_failed{service="web"}', values: 1x1500 }
      - { series: 'skein_backup_overdue{service="db"}', values: 1x1500 }
      - { series: 'skein_backup_failed{service="db"}', values: 1x1500 }
      - { series: 'skein_backup_verify_failed{service="files"}', values: 1x1500 }
      - { series: 'skein_standby_degraded{service="db"}', values: 1x1500 }
      - { series: 'skein_job_last_run{service="dump", outcome="missed"}', values: 1x1500 }
      - { series: 'skein_task_oom_kills_total{service="web", task="web.1", node="w1"}', values: 0+1x1500 }
      - { series: 'skein_certificate_expiry_timestamp_seconds{service="web"}', values: 600000x1500 }
      - { series: 'skein_certificate_order_failed{service="web"}', values: 1x1500 }
      - { series: 'skein_proxy_up{node="w1"}', values: 0x1500 }
      - { series: 'skein_route_requests_total{service="web", node="w1"}', values: 0+100x1500 }
      - { series: 'skein_route_responses_5xx_total{service="web", node="w1"}', values: 0+10x1500 }
      - { series: 'skein_machine_disk_used_bytes{node="w1"}', values: 95x1500 }
      - { series: 'skein_machine_disk_size_bytes{node="w1"}', values: 100x1500 }
      - { series: 'skein_machine_memory_bytes{node="w1"}', values: 95x1500 }
      - { series: 'skein_machine_memory_size_bytes{node="w1"}', values: 100x1500 }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 25h
        exp_samples:
          - { labels: '{alertname="NoLeader"}', value: 1 }
          - { labels: '{alertname="NoManagerToSpare"}', value: 1 }
          - { labels: '{alertname="ManagerAway"}', value: 1 }
          - { labels: '{alertname="ManagerLocked"}', value: 1 }
          - { labels: '{alertname="NodeDown"}', value: 1 }
          - { labels: '{alertname="VersionsDiffer"}', value: 1 }
          - { labels: '{alertname="FiguresMissing"}', value: 1 }
          - { labels: '{alertname="TasksMissing"}', value: 1 }
          - { labels: '{alertname="UpdateFailed"}', value: 1 }
          - { labels: '{alertname="JobFailed"}', value: 1 }
          - { labels: '{alertname="OutOfMemory"}', value: 1 }
          - { labels: '{alertname="DiskFull"}', value: 1 }
          - { labels: '{alertname="DiskExhausted"}', value: 1 }
          - { labels: '{alertname="NodeCondition"}', value: 1 }
          - { labels: '{alertname="RaftDiskFull"}', value: 1 }
          - { labels: '{alertname="BackupTooOld"}', value: 1 }
          - { labels: '{alertname="BackupFailed"}', value: 2 }
          - { labels: '{alertname="StandbyDegraded"}', value: 1 }
          - { labels: '{alertname="MemoryFull"}', value: 1 }
          - { labels: '{alertname="CertificateExpiresSoon"}', value: 1 }
          - { labels: '{alertname="CertificateOrderFailed"}', value: 1 }
          - { labels: '{alertname="ProxyDown"}', value: 1 }
          - { labels: '{alertname="ManyServerErrors"}', value: 1 }
    alert_rule_test:
      - eval_time: 1h
        alertname: TasksMissing
        exp_alerts:
          - exp_labels: { severity: critical, service: web }
            exp_annotations:
              summary: "Service web has fewer running tasks (1) than desired"
              remedy: skein service explain web

  - name: fires for a crash loop even though the task runs intermittently
    interval: 1m
    input_series:
      - series: 'skein_service_tasks_running{service="web"}'
        values: "1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0 1 0"
      - { series: 'skein_service_tasks_desired{service="web"}', values: 1x40 }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="TasksKeepFailing"}', value: 1 }]

  - name: does not fire NoManagerToSpare for a two-manager cluster
    interval: 1m
    input_series:
      - { series: 'skein_manager_reachable{node="m1"}', values: 1x10 }
      - { series: 'skein_manager_reachable{node="m2"}', values: 1x10 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 10m, exp_samples: [] }

  - name: fires for an hour after a rollback, even across a leader change
    interval: 1m
    input_series:
      - { series: 'skein_service_automatic_rollback_timestamp_seconds{service="web", instance="m1"}', values: 0x50 }
      - {
          series: 'skein_service_automatic_rollback_timestamp_seconds{service="web", instance="m2"}',
          values: _x50 0x50,
        }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{ labels: '{alertname="RolledBack"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 90m, exp_samples: [] }

  - name: fires for 15 minutes after a task has exited for lack of memory
    interval: 1m
    input_series:
      - { series: 'skein_service_oom_exit_timestamp_seconds{service="web"}', values: 0x30 }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="OutOfMemory"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 25m, exp_samples: [] }

  - name: fires for an OOM kill before the task's first scrape
    interval: 1m
    input_series:
      - { series: 'skein_task_oom_kills_total{service="web", task="web.1", node="w1"}', values: _x30 1x40 }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="OutOfMemory"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 55m, exp_samples: [] }

  - name: keeps firing for a standby until it has a copy
    interval: 1m
    input_series:
      - { series: 'skein_standby_degraded{service="db"}', values: 1x4 0x15 }
      - { series: 'skein_standby_age_seconds{service="db"}', values: -1x9 10x10 }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 8m
        exp_samples: [{ labels: '{alertname="StandbyDegraded"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 17m, exp_samples: [] }

  - name: fires for an hour after a failed deploy
    interval: 1m
    input_series:
      - { series: 'skein_stack_last_failure_timestamp_seconds{stack="shop"}', values: 0x100 }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples: [{ labels: '{alertname="DeployFailed"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 90m, exp_samples: [] }

  - name: does not report a crash loop after a single outage
    interval: 1m
    input_series:
      - { series: 'skein_service_tasks_running{service="web"}', values: 1x19 0x7 1x26 }
      - { series: 'skein_service_tasks_desired{service="web"}', values: 1x54 }
    promql_expr_test:
      - {
          expr: 'count_over_time(ALERTS{alertname="TasksKeepFailing", alertstate="firing"}[1h])',
          eval_time: 50m,
          exp_samples: [],
        }

  - name: does not fire for a service that started slowly and was removed
    interval: 1m
    input_series:
      - { series: 'skein_service_tasks_running{service="trial"}', values: 0 1 1 1 1 0 stale }
      - { series: 'skein_service_tasks_desired{service="trial"}', values: 1 1 1 1 1 1 stale }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 15m, exp_samples: [] }
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 20m, exp_samples: [] }
