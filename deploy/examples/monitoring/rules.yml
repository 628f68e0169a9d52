# `severity` is the urgency: act on "critical" immediately and on "warning" the same day.
#
# Only the leader reports cluster-wide metrics. So that a leader change resolves no alert, the rules for these metrics
# drop the label `instance`, and bridge the election with `keep_firing_for`, which needs Prometheus 2.42 or later.
groups:
  - name: cluster
    rules:
      - alert: NoLeader
        expr: sum(swarm_manager_leader) != 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has no leader and cannot accept changes, or Prometheus is not scraping the leader"
          remedy: skein node ls
      - alert: NoManagerToSpare
        # A cluster with one or two managers can never tolerate a manager failure.
        expr: >-
          sum(skein_manager_reachable) <= floor(count(skein_manager_reachable) / 2) + 1
          and count(skein_manager_reachable) > 2
        for: 1m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Only {{ $value }} managers are reachable; one more failure will cause loss of quorum"
          remedy: skein node ls
      - alert: ManagerAway
        expr: max without (instance) (skein_manager_reachable == 0)
        for: 2m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Manager {{ $labels.node }} is unreachable, or its disk is full"
          remedy: "Run skein node ls, then run systemctl status skeind on {{ $labels.node }}"
      - alert: ManagerLocked
        expr: skein_node_locked == 1
        labels: { severity: critical }
        annotations:
          summary: "Manager {{ $labels.instance }} is locked and needs the unlock key"
          remedy: "Run skein swarm unlock on {{ $labels.instance }}"
      - alert: NodeDown
        expr: max without (instance) (swarm_manager_nodes{state="down"} > 0)
        for: 2m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} node(s) are down"
          remedy: skein node ls
      - alert: VersionsDiffer
        expr: count(count by (version) (skein_build_info)) > 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "Managers have been running {{ $value }} different versions for a day; an upgrade is incomplete"
          remedy: skein node ls
      - alert: FiguresMissing
        expr: up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.job }} on {{ $labels.instance }}"
          remedy: "Check the Targets page in Prometheus for the error"

  - name: services
    rules:
      - alert: TasksMissing
        expr: sum by (service) (skein_service_tasks_running) < sum by (service) (skein_service_tasks_desired)
        for: 5m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Service {{ $labels.service }} has fewer running tasks ({{ $value }}) than desired"
          remedy: "skein service explain {{ $labels.service }}"
      - alert: TasksKeepFailing
        # A task in a crash loop runs intermittently, so TasksMissing would never fire for it.
        # A single outage causes only two changes.
        # The last line leaves out removed services, and new services whose first start lowers the average.
        expr: >-
          sum by (service) (avg_over_time(skein_service_tasks_running[15m]))
          < 0.9 * sum by (service) (min_over_time(skein_service_tasks_desired[15m]))
          and sum by (service) (changes(skein_service_tasks_running[15m])) > 2
          and on (service) skein_service_tasks_desired and on (service) skein_service_tasks_desired offset 15m
        for: 15m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Tasks of service {{ $labels.service }} are failing repeatedly"
          remedy: "skein service ps {{ $labels.service }}"
      - alert: UpdateFailed
        expr: max without (instance) (skein_service_update_failed == 1)
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The update of service {{ $labels.service }} failed"
          remedy: "skein service ps {{ $labels.service }}"
      - alert: RolledBack
        expr: time() - max by (service) (skein_service_automatic_rollback_timestamp_seconds) < 3600
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "An update of service {{ $labels.service }} failed and was rolled back within the last hour"
          remedy: "skein service history {{ $labels.service }}"
      - alert: DeployFailed
        expr: time() - max by (stack) (skein_stack_last_failure_timestamp_seconds) < 3600
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A deploy or rollback of stack {{ $labels.stack }} failed within the last hour"
          remedy: "skein stack history {{ $labels.stack }}"
      - alert: JobFailed
        expr: max without (instance) (skein_job_last_run{outcome=~"failed|missed"} == 1)
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The last run of job {{ $labels.service }} did not succeed (outcome: {{ $labels.outcome }})"
          remedy: "skein service logs {{ $labels.service }}"
      - alert: OutOfMemory
        # The second line finds a kill before the task's first scrape, after which the counter does not increase.
        expr: >-
          sum by (service) (increase(skein_task_oom_kills_total[15m])) > 0
          or sum by (service) (skein_task_oom_kills_total unless last_over_time(skein_task_oom_kills_total[1h] offset 15m)) > 0
          or time() - max by (service) (skein_service_oom_exit_timestamp_seconds) < 900
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Service {{ $labels.service }} reached its memory limit and had processes OOM-killed"
          remedy: "skein service update --limit-memory SIZE {{ $labels.service }}"

  - name: routes
    rules:
      - alert: CertificateExpiresSoon
        expr: skein_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 10m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The certificate {{ $labels.certificate }} has expired, or expires within a week"
          remedy: "skein service explain {{ $labels.service }}"
      - alert: CertificateOrderFailed
        expr: skein_certificate_order_failed == 1
        for: 15m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Skein cannot obtain or renew the certificate for {{ $labels.certificate }}"
          remedy: "skein service explain {{ $labels.service }}"
      - alert: ProxyDown
        expr: skein_proxy_up == 0
        for: 1m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The HTTP proxy on {{ $labels.node }} is not running"
          remedy: skein route ls
      - alert: ManyServerErrors
        expr: >-
          sum by (service, route) (rate(skein_route_responses_5xx_total[5m]))
          / sum by (service, route) (rate(skein_route_requests_total[5m])) > 0.05
        for: 5m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the responses of {{ $labels.service }} have a 5xx status"
          remedy: "skein route logs {{ $labels.service }}"

  - name: nodes
    rules:
      - alert: DiskFull
        # Skein removes unused images when the disk is 85% full.
        expr: >-
          max by (node) (skein_machine_disk_used_bytes)
          / max by (node) (skein_machine_disk_size_bytes > 0) > 0.9
        for: 10m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The Docker Engine disk on {{ $labels.node }} is {{ $value | humanizePercentage }} full"
          remedy: "Run docker system df on {{ $labels.node }}"
      - alert: DiskExhausted
        expr: max without (instance) (skein_node_disk_full == 1)
        for: 1m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Node {{ $labels.node }} cannot accept new tasks: no space or inodes left in {{ $labels.directory }}"
          remedy: "Run docker system df on {{ $labels.node }}"
      - alert: NodeCondition
        expr: max without (instance) (skein_node_condition{condition!="disk-full"} == 1)
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} has the condition {{ $labels.condition }}"
          remedy: "Run skein node ls"
      - alert: RaftDiskFull
        # Each manager reports this metric itself, so the alert works without a leader.
        expr: skein_manager_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Manager {{ $labels.instance }} has no disk space left for the Raft log"
          remedy: "Run df -h /var/lib/skein on {{ $labels.instance }}"
      - alert: BackupTooOld
        expr: max without (instance) (skein_backup_overdue == 1)
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'There is no recent backup of {{ or $labels.service "the cluster state" }}'
          remedy: "Run skein backup runs to see why backups fail"
      - alert: BackupFailed
        expr: max without (instance) (skein_backup_failed == 1 or skein_backup_verify_failed == 1)
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The last backup or verification of {{ or $labels.service "the cluster state" }} failed'
          remedy: skein backup runs
      - alert: StandbyDegraded
        # The first copy may take a while. An alert that has begun, however, lasts until there is a copy.
        expr: >-
          max without (instance) (skein_standby_degraded) == 1
          or max without (instance) (max_over_time(skein_standby_degraded[15m])) == 1
          and max without (instance) (skein_standby_age_seconds) == -1
        for: 1m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The standby copy of {{ $labels.service }}.{{ $labels.slot }} is missing, outdated or unusable"
          remedy: "skein service explain {{ $labels.service }}"
      - alert: MemoryFull
        expr: >-
          max by (node) (skein_machine_memory_bytes)
          / max by (node) (skein_machine_memory_size_bytes) > 0.9
        for: 15m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.node }} is using {{ $value | humanizePercentage }} of its memory"
          remedy: "Set memory limits and reservations on services, or add a node"
