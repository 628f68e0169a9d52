# The mounted socket must belong to a manager. To run Prometheus elsewhere, such as on a worker, use the API over TLS
# (`skeind --host`). Get the credentials with `skein access grant prometheus --role view --token` and `skein swarm ca`,
# and replace each `host` with:
#   host: https://m1:2376
#   authorization: { credentials_file: /run/secrets/token }
#   tls_config: { ca_file: /run/secrets/ca.pem }
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yml]

# Discovers Alertmanagers on the `monitoring` network by the service label prometheus.job=alertmanager.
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
  # Scrapes the managers. Their own metric labels, such as `node` and `service`, identify the object that a metric
  # describes.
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
      # Keeps resource usage and the metrics of routes in a single series across leader changes.
      - source_labels: [__name__]
        regex: skein_(machine|task|route|certificate|proxy)_.*
        target_label: instance
        replacement: leader

  # Scrapes the tasks of every service that declares a metrics port, and optionally a path, in its `deploy` labels:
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
