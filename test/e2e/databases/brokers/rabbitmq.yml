services:
  server:
    image: brokers:latest
    init: true
    hostname: "mq-{{.Task.Slot}}"
    command: sh -c 'umask 077; echo lab-cookie >/data/.erlang.cookie; exec rabbitmq-server'
    environment:
      VERSION: "${VERSION}"
      HOME: /data
      RABBITMQ_MNESIA_BASE: /data/db
      RABBITMQ_LOG_BASE: /data/log
      RABBITMQ_LOGS: "-"
      RABBITMQ_ENABLED_PLUGINS_FILE: /data/plugins
      RABBITMQ_CONFIG_FILE: /rabbitmq.conf
      # All three brokers share the cores of one machine.
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: +S 1 +sbwt none +sbwtdcpu none +sbwtdio none
    configs: [{ source: conf, target: /rabbitmq.conf }]
    volumes: [data:/data]
    stop_grace_period: 1m
    deploy: { replicas: 3, placement: { max_replicas_per_node: 1 } }
    x-skein:
      # A broker opens this port only after it has joined the cluster.
      ready: { tcp: 5672 }

configs:
  conf:
    content: |
      loopback_users = none
      cluster_partition_handling = pause_minority
      cluster_formation.peer_discovery_backend = classic_config
      cluster_formation.classic_config.nodes.1 = rabbit@mq-1
      cluster_formation.classic_config.nodes.2 = rabbit@mq-2
      cluster_formation.classic_config.nodes.3 = rabbit@mq-3

volumes:
  data: { name: "{{.Service.Name}}-{{.Task.Slot}}" }
