# Workers, queues, jobs and monitoring.

a queue and its workers:
  compose: |
    services:
      redis:
        image: redis:7-alpine
        command: redis-server --save 60 1 --loglevel warning
      worker:
        image: app
        command: ["celery", "-A", "app", "worker", "--concurrency=4"]
        deploy:
          replicas: 6
          update_config:
            parallelism: 2
            delay: 10s
            order: start-first
            failure_action: rollback
  means:
    services:
      redis: { command: [redis-server, "--save", "60", "1", "--loglevel", warning] }
      worker:
        command: [celery, "-A", app, worker, "--concurrency=4"]
        deploy:
          { replicas: 6, update_config: { parallelism: 2, delay: 10s, order: start-first, failure_action: rollback } }

a command line with quotes:
  compose: |
    services:
      job:
        image: busybox
        command: sh -c "echo 'it is'; exec sleep 10"
        entrypoint: /bin/init --
  means: { services: { job: { command: [sh, -c, "echo 'it is'; exec sleep 10"], entrypoint: [/bin/init, "--"] } } }

a folded command:
  compose: |
    services:
      app:
        image: app
        command: >
          serve
          --port 80
          --name "a b"
  means: { services: { app: { command: [serve, "--port", "80", "--name", a b] } } }

a script in the file:
  compose: |
    services:
      init:
        image: alpine
        command:
          - sh
          - -ec
          - |
            for i in 1 2 3; do
              echo "$$i"
            done
  means: { services: { init: { command: [sh, "-ec", "for i in 1 2 3; do\n  echo \"$$i\"\ndone\n"] } } }

a cleared entrypoint:
  compose: |
    services:
      app: { image: app, entrypoint: [], command: [true, "false"] }
  problem: 'services.app.command[0]: must be a string, not true: quote it as "true"'

one job with several tasks:
  compose: |
    services:
      import:
        image: importer
        deploy:
          mode: replicated-job
          replicas: 4
          restart_policy: { condition: on-failure, max_attempts: 3 }
  means:
    {
      services:
        {
          import:
            {
              deploy: { mode: replicated-job, replicas: 4, restart_policy: { condition: on-failure, max_attempts: 3 } },
            },
        },
    }

a job on a schedule:
  compose: |
    services:
      backup:
        image: backup
        x-skein: { schedule: "0 3 * * *", schedule.timezone: Europe/Berlin }
        deploy: { mode: replicated-job }
  means: { services: { backup: { x-skein: { schedule: 0 3 * * *, schedule.timezone: Europe/Berlin } } } }

an agent on every node:
  compose: |
    services:
      node-exporter:
        image: prom/node-exporter
        command: --path.rootfs=/host
        pid: host
        network_mode: host
        volumes:
          - /:/host:ro,rslave
        deploy:
          mode: global
  means:
    services:
      node-exporter:
        pid: host
        network_mode: host
        volumes: [{ type: bind, source: /, target: /host, read_only: true, bind: { propagation: rslave } }]
        deploy: { mode: global }

monitoring:
  files: { prometheus.yml: "global: {}" }
  compose: |
    services:
      prometheus:
        image: prom/prometheus
        user: root
        configs: [{ source: prometheus, target: /etc/prometheus/prometheus.yml }]
        volumes: [prometheus:/prometheus]
        ports: ["9090:9090"]
      grafana:
        image: grafana/grafana
        environment: { GF_SECURITY_ADMIN_PASSWORD__FILE: /run/secrets/admin, GF_USERS_ALLOW_SIGN_UP: "false" }
        user: 472:0
      cadvisor:
        image: registry.example/cadvisor/cadvisor
        privileged: true
        devices: [/dev/kmsg]
        volumes: ["/sys:/sys:ro", "/var/lib/docker/:/var/lib/docker:ro"]
    configs: { prometheus: { file: prometheus.yml } }
    volumes: { prometheus: }
  means:
    services:
      grafana: { environment: { GF_USERS_ALLOW_SIGN_UP: "false" }, user: "472:0" }
      cadvisor: { privileged: true, devices: [/dev/kmsg], volumes: [{ source: /sys }, { source: /var/lib/docker }] }
    configs: { prometheus: { file: /stack/prometheus.yml } }

logs with limits:
  compose: |
    services:
      app:
        image: app
        logging:
          driver: json-file
          options:
            max-size: "10m"
            max-file: 3
  means: { services: { app: { logging: { driver: json-file, options: { max-size: 10m, max-file: "3" } } } } }

limits and reservations:
  compose: |
    services:
      app:
        image: app
        deploy:
          resources:
            limits: { cpus: "0.50", memory: 512M, pids: 100 }
            reservations: { cpus: "0.25", memory: 128M }
  means:
    services:
      app:
        deploy:
          resources:
            limits: { cpus: "0.50", memory: 536870912, pids: 100 }
            reservations: { cpus: "0.25", memory: 134217728 }

limits in legacy syntax:
  compose: |
    services:
      app:
        image: app
        mem_limit: 1g
        mem_reservation: 256m
        memswap_limit: 2g
        cpus: 1.5
        pids_limit: 200
  means:
    services:
      app:
        memswap_limit: 2147483648
        deploy:
          { resources: { limits: { memory: 1073741824, cpus: "1.5", pids: 200 }, reservations: { memory: 268435456 } } }

GPU reservations:
  compose: |
    services:
      llm:
        image: ollama/ollama
        deploy:
          resources:
            reservations:
              devices:
                - driver: nvidia
                  count: 1
                  capabilities: [gpu]
  means:
    { services: { llm: { deploy: { resources: { reservations: { devices: [{ count: 1, capabilities: [gpu] }] } } } } } }

all GPUs in short syntax:
  compose: |
    services:
      render: { image: blender, gpus: all, shm_size: 2gb }
  means: { services: { render: { gpus: all, shm_size: 2147483648 } } }

a search engine with limits for its process:
  compose: |
    services:
      elasticsearch:
        image: elasticsearch:8.18.0
        environment:
          - discovery.type=single-node
          - "ES_JAVA_OPTS=-Xms512m -Xmx512m"
        ulimits:
          memlock: { soft: -1, hard: -1 }
          nofile: 65536
        cap_add: [IPC_LOCK]
        sysctls: [net.core.somaxconn=1024]
  means:
    services:
      elasticsearch:
        environment: { discovery.type: single-node, ES_JAVA_OPTS: "-Xms512m -Xmx512m" }
        ulimits: { memlock: { soft: -1, hard: -1 }, nofile: { soft: 65536, hard: 65536 } }
        sysctls: { net.core.somaxconn: "1024" }

a hardened service:
  compose: |
    services:
      api:
        image: api
        read_only: true
        tmpfs: /tmp
        cap_drop: [ALL]
        security_opt:
          - no-new-privileges:true
        user: "1000:1000"
        init: true
        stop_grace_period: 1m
        stop_signal: SIGQUIT
  means:
    services:
      api:
        read_only: true
        tmpfs: [/tmp]
        cap_drop: [ALL]
        security_opt: ["no-new-privileges:true"]
        user: "1000:1000"
        init: true
        stop_grace_period: 1m
        stop_signal: SIGQUIT

a VPN client with a device:
  compose: |
    services:
      vpn:
        image: qmcgaw/gluetun
        cap_add: [NET_ADMIN]
        devices: ["/dev/net/tun:/dev/net/tun"]
        sysctls: { net.ipv6.conf.all.disable_ipv6: 1 }
  means:
    services:
      vpn:
        {
          cap_add: [NET_ADMIN],
          devices: ["/dev/net/tun:/dev/net/tun"],
          sysctls: { net.ipv6.conf.all.disable_ipv6: "1" },
        }

a client behind a VPN:
  compose: |
    services:
      vpn: { image: qmcgaw/gluetun, cap_add: [NET_ADMIN] }
      torrent: { image: qbittorrent, network_mode: "service:vpn", depends_on: [vpn] }
  problem: 'compose.yml:3:34 services.torrent.network_mode: "service:vpn" is not supported by services'

volumes in every form:
  files: { relative: a, ../above: b }
  compose: |
    services:
      app:
        image: app
        volumes:
          - /anonymous
          - named:/named
          - ./relative:/relative:ro
          - ../above:/above:ro
          - /srv/../host:/host
          - type: tmpfs
            target: /scratch
            tmpfs: { size: 10m }
          - type: volume
            source: named
            target: /copy
            volume: { nocopy: true }
    volumes:
      named:
  means:
    services:
      app:
        volumes:
          - { type: volume, target: /anonymous }
          - { type: volume, source: named, target: /named }
          - { type: bind, source: ./relative, read_only: true }
          - { type: bind, source: ../above }
          - { type: bind, source: /host }
          - { type: tmpfs, target: /scratch, tmpfs: { size: 10485760 } }
          - { type: volume, source: named, target: /copy, volume: { nocopy: true } }

a volume on a file server:
  compose: |
    services:
      app: { image: app, volumes: ["files:/files"] }
    volumes:
      files:
        driver: local
        driver_opts:
          type: nfs
          o: "addr=10.40.0.199,nolock,soft,rw"
          device: ":/docker/files"
  means:
    volumes:
      {
        files:
          { driver: local, driver_opts: { type: nfs, o: "addr=10.40.0.199,nolock,soft,rw", device: ":/docker/files" } },
      }

placement by labels, spread over zones:
  compose: |
    services:
      db:
        image: postgres
        platform: linux/amd64
        deploy:
          placement:
            constraints: ["node.labels.disk==ssd", node.hostname != old]
            preferences: [{ spread: node.labels.zone }]
            max_replicas_per_node: 1
  means:
    services:
      db:
        platform: linux/amd64
        deploy:
          placement:
            constraints: [node.labels.disk==ssd, node.hostname != old]
            preferences: [{ spread: node.labels.zone }]
            max_replicas_per_node: 1

hostname and DNS settings:
  compose: |
    services:
      app:
        image: app
        hostname: app.example
        extra_hosts:
          - "host.docker.internal:host-gateway"
          - "db=10.0.0.5"
        dns: [1.1.1.1, 8.8.8.8]
        dns_search: example
  means:
    services:
      app:
        hostname: app.example
        extra_hosts: ["host.docker.internal:host-gateway", "db:10.0.0.5"]
        dns: [1.1.1.1, 8.8.8.8]
        dns_search: [example]

legacy and current restart policies:
  compose: |
    services:
      a: { image: a, restart: unless-stopped }
      b: { image: a, restart: "on-failure:5" }
      c: { image: a, restart: "no" }
      d: { image: a, deploy: { restart_policy: { condition: any, delay: 5s, window: 120s } } }
  means:
    services:
      a: { restart: unless-stopped }
      b: { restart: "on-failure:5" }
      c: { restart: "no" }
      d: { deploy: { restart_policy: { condition: any, delay: 5s, window: 120s } } }

container_name and expose:
  compose: |
    services:
      app: { image: app, container_name: my-app, expose: ["3000"] }
  means: { services: { app: { image: app } } }
