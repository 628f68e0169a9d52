# Prometheus, which finds all that it asks by itself, and Grafana with boards:
#
#   skein stack deploy -c deploy/examples/monitoring/compose.yml monitoring
#
# Grafana is then at http://127.0.0.1:3000 on every node, and Prometheus at http://127.0.0.1:9090. From another machine:
# ssh -L 3000:127.0.0.1:3000 NODE. Nothing has to be set on the nodes.
services:
  prometheus:
    image: prom/prometheus:v3.12.0
    # The API's socket is for root and the group docker, whose number differs between machines.
    user: root
    command:
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=30d
      - --storage.tsdb.retention.size=10GB
    labels:
      # The mounted socket only reads.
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
        # Where a manager is lost, another one goes on watching, without the past.
        skein.volume-affinity: "off"
      placement:
        constraints: [node.role == manager]

  grafana:
    image: grafana/grafana:12.4.10
    environment:
      # Whoever reaches the port may look, and nobody may change anything: there is no administrator with a known password.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/boards/cluster.json
      # Nothing is loaded from elsewhere or told to others.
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

  # Hands each manager's metrics from its socket to Prometheus. The leader's include what all nodes and tasks use.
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
  # Services of other stacks are asked, too, if they are on this network (external: true) and have the label prometheus.port.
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
