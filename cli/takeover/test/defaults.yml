# Each service omits or partly specifies settings, so that Docker Swarm fills in its defaults.
version: "3.9"
services:
  bare:
    image: busybox
  partial:
    image: busybox:latest
    healthcheck: { test: ["CMD", "true"] }
    logging: { options: { max-size: 1m } }
    ports: ["8081:80", { target: 81, mode: host }, { target: 82, published: 8082, protocol: udp }]
    secrets: [key]
    configs: [page]
    volumes:
      - data:/data
      - /tmp:/short:ro
      - { type: bind, source: /tmp, target: /bind, bind: {} }
      - { type: bind, source: /tmp, target: /cached, consistency: cached }
      - { type: tmpfs, target: /memory }
      - { type: volume, source: data, target: /nocopy, volume: { nocopy: true } }
    deploy:
      resources: { limits: { memory: 64M } }
      restart_policy: { delay: 1s }
      update_config: { delay: 1s }
      rollback_config: { order: start-first }
      placement: { max_replicas_per_node: 2 }
  assigned:
    image: busybox
    ports: ["80"]
  full:
    image: busybox
    entrypoint: [sh, -c]
    command: [sleep 9999]
    environment: { B: "2", A: "" }
    labels: { tier: back }
    hostname: "{{.Node.Hostname}}"
    user: "1:1"
    working_dir: /tmp
    init: false
    tty: true
    stdin_open: true
    read_only: true
    stop_signal: SIGINT
    stop_grace_period: 0s
    isolation: default
    cap_add: [net_admin]
    cap_drop: [ALL]
    sysctls: { net.core.somaxconn: 100 }
    ulimits: { nofile: { soft: 100, hard: 200 }, nproc: 50 }
    dns: [192.0.2.1]
    dns_search: [example.com]
    extra_hosts: ["b:192.0.2.2", "a:192.0.2.3"]
    healthcheck: { disable: true }
    logging: { driver: json-file }
    secrets: [{ source: key, target: other, uid: "1", mode: 0400 }]
    networks: { back: { aliases: [z, a] }, default: {} }
    volumes:
      - { type: tmpfs, target: /memory, tmpfs: { size: 1000000 } }
      - { type: bind, source: /tmp, target: /bind, bind: { propagation: rslave } }
    deploy:
      mode: global
      endpoint_mode: dnsrr
      labels: { team: a }
      resources: { limits: { cpus: "0.5", pids: 100 }, reservations: { cpus: "0.1", memory: 8M } }
      restart_policy: { condition: on-failure, max_attempts: 3, window: 1m }
      update_config: { parallelism: 0, failure_action: rollback, monitor: 1s, max_failure_ratio: 0.3 }
      placement: { constraints: [node.role == manager], preferences: [{ spread: node.labels.zone }] }
  host:
    image: busybox
    networks: [host]
networks:
  back: { attachable: true, internal: true }
  host: { external: true }
volumes:
  data: {}
secrets:
  key: { external: true }
configs:
  page: { external: true }
