# The mounted socket is a manager's. Where there is none, such as on a worker, the API is asked over TLS (`skeind --host`), with
# `skein access grant prometheus --role view --token`, `skein swarm ca`, and instead of each `host`:
#   host: https://m1:2376
#   authorization: { credentials_file: /run/secrets/token }
#   tls_config: { ca_file: /run/secrets/ca.pem }
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yml]

# An Alertmanager is found by its service's label prometheus.job=alertmanager, on the network `monitoring`.
alerting:
  alertmanagers:
    - dockerswarm_sd_configs:
        - host: unix:///var/run/docker.sock
          role: tasks
          port: 9093
      relabel_configs:
        - source_labels:
            [
              __meta_dockerswarm_service_label_prometheus_job,
              __meta_dockerswarm_network_name,
              __meta_dockerswarm_task_desired_state,
            ]
          regex: alertmanager;monitoring;running
          action: keep

scrape_configs:
  # The managers. Labels that their figures have of their own, such as `node` and `service`, name what the figure is about.
  - job_name: skeind
    dockerswarm_sd_configs:
      - host: unix:///var/run/docker.sock
        role: tasks
        port: 9324
    relabel_configs:
      - source_labels:
          [
            __meta_dockerswarm_service_label_prometheus_job,
            __meta_dockerswarm_network_name,
            __meta_dockerswarm_task_desired_state,
          ]
        regex: skeind;monitoring;running
        action: keep
      - source_labels: [__meta_dockerswarm_node_hostname]
        target_label: instance
    metric_relabel_configs:
      # What nodes and tasks use stays one series when another manager leads.
      - source_labels: [__name__]
        regex: skein_(machine|task)_.*
        target_label: instance
        replacement: leader

  # Tasks of all services that say, by labels under `deploy`, at which port they have figures, and perhaps at which path:
  #   prometheus.port: "9187"
  #   prometheus.path: /stats
  - job_name: tasks
    dockerswarm_sd_configs:
      - host: unix:///var/run/docker.sock
        role: tasks
    relabel_configs:
      - source_labels:
          [
            __meta_dockerswarm_service_label_prometheus_port,
            __meta_dockerswarm_network_name,
            __meta_dockerswarm_task_desired_state,
          ]
        regex: \d+;monitoring;running
        action: keep
      - source_labels: [__address__, __meta_dockerswarm_service_label_prometheus_port]
        regex: (.+):\d+;(\d+)
        replacement: $1:$2
        target_label: __address__
      - source_labels: [__meta_dockerswarm_service_label_prometheus_path]
        regex: (.+)
        target_label: __metrics_path__
      - source_labels: [__meta_dockerswarm_service_name]
        target_label: service
      - source_labels: [__meta_dockerswarm_node_hostname]
        target_label: node
