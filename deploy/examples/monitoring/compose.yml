# Prometheus with automatic target discovery, and Grafana with dashboards:
#
#   skein stack deploy -c deploy/examples/monitoring/compose.yml monitoring
#
# Grafana is then available at http://127.0.0.1:3000 on every node, and Prometheus at http://127.0.0.1:9090. For remote
# access, run: ssh -L 3000:127.0.0.1:3000 NODE. The nodes need no configuration.
services:
  prometheus:
    image: prom/prometheus:v3.12.0
    # Only root and the docker group can open the API socket, and the group ID differs between hosts.
    user: root
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=30d
      - --storage.tsdb.retention.size=10GB
    labels:
      # Mounts the read-only API socket.
      skein.docker-socket: view
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - prometheus:/prometheus
    configs:
      - source: prometheus
        target: /etc/prometheus/prometheus.yml
      - source: rules
        target: /etc/prometheus/rules.yml
    networks: [monitoring]
    ports: ["127.0.0.1:9090:9090"]
    deploy:
      labels:
        prometheus.port: "9090"
        # If this manager fails, Prometheus restarts on another manager with an empty history.
        skein.volume-affinity: "off"
      placement:
        constraints: [node.role == manager]

  grafana:
    image: grafana/grafana:12.4.10
    environment:
      # Anyone who can reach the port has read-only access. There is no admin account with a default password.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/boards/cluster.json
      # Disables downloads and usage reporting.
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: "false"
      GF_PLUGINS_PREINSTALL_DISABLED: "true"
      GF_PLUGINS_PUBLIC_KEY_RETRIEVAL_DISABLED: "true"
      GF_NEWS_NEWS_FEED_ENABLED: "false"
    configs:
      - source: grafana-source
        target: /etc/grafana/provisioning/datasources/prometheus.yml
      - source: grafana-boards
        target: /etc/grafana/provisioning/dashboards/boards.yml
      - source: board-cluster
        target: /etc/grafana/boards/cluster.json
      - source: board-service
        target: /etc/grafana/boards/service.json
      - source: board-node
        target: /etc/grafana/boards/node.json
    networks: [monitoring]
    ports: ["127.0.0.1:3000:3000"]

  # Relays each manager's metrics from its API socket to Prometheus. The leader's metrics include the resource usage of
  # all nodes and tasks.
  skeind:
    image: alpine/socat:1.8.0.3
    command: ["TCP-LISTEN:9324,fork,reuseaddr", "EXEC:sh /relay.sh /var/run/docker.sock"]
    labels:
      skein.docker-socket: view
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
    configs:
      - source: relay
        target: /relay.sh
    networks: [monitoring]
    deploy:
      mode: global
      labels:
        prometheus.job: skeind
      placement:
        constraints: [node.role == manager]

networks:
  # Prometheus also scrapes services of other stacks if they join this network (external: true) and have the
  # prometheus.port label.
  monitoring:
    name: monitoring

volumes:
  prometheus:

configs:
  relay:
    file: relay.sh
  prometheus:
    file: prometheus.yml
  rules:
    file: rules.yml
  grafana-source:
    file: grafana-source.yml
  grafana-boards:
    file: grafana-boards.yml
  board-cluster:
    file: boards/cluster.json
  board-service:
    file: boards/service.json
  board-node:
    file: boards/node.json
