# `severity` says when somebody should look: critical at once, warning on the same day.
groups:
  - name: cluster
    rules:
      - alert: NoLeader
        expr: sum(swarm_manager_leader) != 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No manager leads, or the one that does is not asked: the cluster takes no changes"
          remedy: skein node ls
      - alert: NoManagerToSpare
        # Of one or two managers none may ever be lost.
        expr: >-
          sum(skein_manager_reachable) <= floor(count(skein_manager_reachable) / 2) + 1
          and count(skein_manager_reachable) > 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Only {{ $value }} managers are left: after the next loss the cluster takes no changes"
          remedy: skein node ls
      - alert: ManagerAway
        expr: skein_manager_reachable == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The manager {{ $labels.node }} is not reachable, or its disk is full"
          remedy: "skein node ls, and systemctl status skeind on {{ $labels.node }}"
      - alert: ManagerLocked
        expr: skein_node_locked == 1
        labels: { severity: critical }
        annotations:
          summary: "The manager {{ $labels.instance }} waits for its unlock key"
          remedy: "skein swarm unlock, on {{ $labels.instance }}"
      - alert: NodeDown
        expr: swarm_manager_nodes{state="down"} > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Nodes that are down: {{ $value }}"
          remedy: skein node ls
      - alert: VersionsDiffer
        expr: count(count by (version) (skein_build_info)) > 1
        for: 1d
        labels: { severity: warning }
        annotations:
          summary: "The managers have run {{ $value }} versions for a day: an upgrade was not finished"
          remedy: skein node ls
      - alert: FiguresMissing
        expr: up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.instance }} does not answer Prometheus"
          remedy: "The page Targets of Prometheus has the error"

  - name: services
    rules:
      - alert: TasksMissing
        expr: sum by (service) (skein_service_tasks_running) < sum by (service) (skein_service_tasks_desired)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.service }} runs with {{ $value }} tasks, fewer than it should"
          remedy: "skein service explain {{ $labels.service }}"
      - alert: TasksKeepFailing
        # A task that starts and fails again and again runs now and then, so that TasksMissing never lasts.
        expr: >-
          sum by (service) (avg_over_time(skein_service_tasks_running[15m]))
          < 0.9 * sum by (service) (min_over_time(skein_service_tasks_desired[15m]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Tasks of {{ $labels.service }} fail again and again"
          remedy: "skein service ps {{ $labels.service }}"
      - alert: UpdateFailed
        expr: skein_service_update_state{state=~"paused|rollback_paused"} == 1
        labels: { severity: warning }
        annotations:
          summary: "The update of {{ $labels.service }} has failed: {{ $labels.state }}"
          remedy: "skein service ps {{ $labels.service }}"
      # A service keeps this state until its next update, so the alert ends by itself.
      - alert: RolledBack
        expr: >-
          skein_service_update_state{state="rollback_completed"} == 1
          unless on (service, state) skein_service_update_state offset 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.service }} was rolled back within the last hour"
          remedy: "skein service history {{ $labels.service }}"
      - alert: JobFailed
        expr: skein_job_last_run{outcome=~"failed|missed"} == 1
        labels: { severity: warning }
        annotations:
          summary: "The last run of {{ $labels.service }} was {{ $labels.outcome }}"
          remedy: "skein service logs {{ $labels.service }}"
      - alert: OutOfMemory
        expr: sum by (service) (increase(skein_task_oom_kills_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "The kernel has ended processes of {{ $labels.service }}, which had reached its memory limit"
          remedy: "skein service update --limit-memory SIZE {{ $labels.service }}"

  - name: nodes
    rules:
      - alert: DiskFull
        # Skein removes images that no task needs at 85 %.
        expr: >-
          max by (node) (skein_machine_disk_used_bytes)
          / max by (node) (skein_machine_disk_size_bytes > 0) > 0.9
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The engine's disk on {{ $labels.node }} is {{ $value | humanizePercentage }} full"
          remedy: "docker system df, on {{ $labels.node }}"
      - alert: DiskExhausted
        expr: skein_node_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }} takes no new tasks: no space or inodes left in {{ $labels.directory }}"
          remedy: "docker system df, on {{ $labels.node }}"
      - alert: RaftDiskFull
        # Each manager reports this itself, so it needs no leader.
        expr: skein_manager_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The manager {{ $labels.instance }} has no space for the Raft log"
          remedy: "df -h /var/lib/skein, on {{ $labels.instance }}"
      - alert: MemoryFull
        expr: >-
          max by (node) (skein_machine_memory_bytes)
          / max by (node) (skein_machine_memory_size_bytes) > 0.9
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory"
          remedy: "Give services memory limits and reservations, or add a node"
