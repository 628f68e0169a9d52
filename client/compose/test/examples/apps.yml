# Complete applications, as their authors publish them.

a photo library:
  files: { .env: "UPLOAD_LOCATION=/srv/library\nDB_PASSWORD=postgres\nIMMICH_VERSION=release" }
  compose: |
    name: immich
    services:
      server:
        image: registry.example/immich-app/immich-server:${IMMICH_VERSION:-release}
        volumes: ["${UPLOAD_LOCATION}:/data", "/etc/localtime:/etc/localtime:ro"]
        env_file: [.env]
        ports: ["2283:2283"]
        depends_on: [redis, database]
        restart: always
      redis: { image: "registry.example/valkey/valkey:8-bookworm", healthcheck: { test: redis-cli ping || exit 1 } }
      database:
        image: postgres:14
        environment: { POSTGRES_PASSWORD: "${DB_PASSWORD}", POSTGRES_INITDB_ARGS: "--data-checksums" }
        volumes: ["db:/var/lib/postgresql/data"]
        shm_size: 128mb
    volumes: { db: }
  means:
    name: immich
    services:
      server:
        image: registry.example/immich-app/immich-server:release
        volumes: [{ source: /srv/library, target: /data }, { source: /etc/localtime, read_only: true }]
        environment: { DB_PASSWORD: postgres }
      database:
        { environment: { POSTGRES_PASSWORD: postgres, POSTGRES_INITDB_ARGS: "--data-checksums" }, shm_size: 134217728 }

a file sync server with a database and a cron job:
  compose: |
    x-environment: &environment
      MYSQL_HOST: db
      REDIS_HOST: redis
    services:
      db:
        image: mariadb:11
        command: --transaction-isolation=READ-COMMITTED --binlog-format=ROW
        volumes: [db:/var/lib/mysql:Z]
      redis: { image: "redis:alpine" }
      app: &app
        image: nextcloud:fpm
        volumes: ["html:/var/www/html:z"]
        environment: { <<: *environment, PHP_UPLOAD_LIMIT: 10G }
      cron: { <<: *app, entrypoint: /cron.sh }
    volumes: { db: , html: }
  means:
    services:
      db: { command: ["--transaction-isolation=READ-COMMITTED", "--binlog-format=ROW"] }
      app: { environment: { MYSQL_HOST: db, PHP_UPLOAD_LIMIT: 10G } }
      cron: { image: "nextcloud:fpm", entrypoint: [/cron.sh], environment: { REDIS_HOST: redis } }

a Git server with SSH:
  compose: |
    services:
      server:
        image: registry.example/gitea:1.24
        environment:
          - USER_UID=1000
          - GITEA__database__HOST=db:5432
        ports:
          - "3000:3000"
          - "222:22"
        volumes: [/srv/gitea:/data, /etc/timezone:/etc/timezone:ro]
  means:
    {
      services:
        {
          server:
            {
              environment: { GITEA__database__HOST: "db:5432" },
              ports: [{ published: 3000 }, { published: 222, target: 22 }],
            },
        },
    }

a message broker with a plugin file:
  files: { enabled_plugins: "[rabbitmq_management]." }
  compose: |
    services:
      rabbitmq:
        image: rabbitmq:4-management
        hostname: "rabbit-{{.Task.Slot}}"
        configs: [{ source: plugins, target: /etc/rabbitmq/enabled_plugins }]
        ports: ["0.0.0.0:15672:15672"]
        deploy: { endpoint_mode: vip, replicas: 3 }
    configs: { plugins: { file: enabled_plugins, name: "plugins-v${V:-1}", template_driver: golang } }
  means:
    services: { rabbitmq: { hostname: "rabbit-{{.Task.Slot}}", deploy: { endpoint_mode: vip } } }
    configs: { plugins: { name: plugins-v1, template_driver: golang } }

a cluster with DNS-based peer discovery:
  compose: |
    services:
      consul:
        image: consul
        command: "agent -server -retry-join=tasks.consul -bootstrap-expect=3"
        deploy: { endpoint_mode: dnsrr, replicas: 3, update_config: { parallelism: 1, delay: 30s } }
  means:
    {
      services:
        {
          consul:
            {
              command: [agent, -server, -retry-join=tasks.consul, -bootstrap-expect=3],
              deploy: { endpoint_mode: dnsrr },
            },
        },
    }

a dashboard that manages the swarm:
  compose: |
    version: '3.2'

    services:
      agent:
        image: portainer/agent:2.27
        volumes:
          - /var/run/docker.sock:/var/run/docker.sock
          - /var/lib/docker/volumes:/var/lib/docker/volumes
        networks:
          - agent_network
        deploy:
          mode: global
          placement:
            constraints: [node.platform.os == linux]

      portainer:
        image: portainer/portainer-ce:2.27
        command: -H tcp://tasks.agent:9001 --tlsskipverify
        ports:
          - "9443:9443"
        volumes:
          - portainer_data:/data
        networks:
          - agent_network
        deploy:
          mode: replicated
          replicas: 1
          placement:
            constraints: [node.role == manager]

    networks:
      agent_network:
        driver: overlay
        attachable: true

    volumes:
      portainer_data:
  means:
    services:
      agent: { deploy: { mode: global }, networks: { agent_network: null } }
      portainer: { command: [-H, "tcp://tasks.agent:9001", --tlsskipverify] }
    networks: { agent_network: { attachable: true } }

home automation on the host network:
  compose: |
    services:
      homeassistant:
        container_name: homeassistant
        image: "registry.example/home-assistant/home-assistant:stable"
        volumes: [/srv/config:/config, /run/dbus:/run/dbus:ro]
        devices: [/dev/ttyUSB0:/dev/ttyUSB0]
        restart: unless-stopped
        privileged: true
        network_mode: host
  means:
    { services: { homeassistant: { network_mode: host, privileged: true, devices: ["/dev/ttyUSB0:/dev/ttyUSB0"] } } }

a DNS server on all addresses:
  compose: |
    services:
      pihole:
        image: pihole/pihole
        ports:
          - "53:53/tcp"
          - "53:53/udp"
          - "0.0.0.0:80:80/tcp"
        environment: { TZ: Europe/Berlin }
        cap_add: [NET_ADMIN]
        mac_address: 02:42:ac:11:00:03
  means:
    {
      services:
        { pihole: { ports: [{ published: 53, protocol: tcp }, { published: 53, protocol: udp }, { published: 80 }] } },
    }

a VPN server:
  compose: |
    services:
      wireguard:
        image: linuxserver/wireguard
        cap_add: [NET_ADMIN, SYS_MODULE]
        environment: [PUID=1000, "PEERS=laptop,phone", ALLOWEDIPS=0.0.0.0/0]
        volumes: ["config:/config", "/lib/modules:/lib/modules"]
        ports: [51820:51820/udp]
        sysctls: [net.ipv4.conf.all.src_valid_mark=1]
    volumes: { config: }
  means:
    {
      services:
        { wireguard: { environment: { PEERS: "laptop,phone" }, sysctls: { net.ipv4.conf.all.src_valid_mark: "1" } } },
    }

mail with many ports and one certificate:
  compose: |
    services:
      mail:
        image: mailserver/docker-mailserver
        hostname: mail
        domainname: example.com
        ports: ["25:25", "465:465", "587:587", "993:993"]
        stop_grace_period: 1m
        healthcheck: { test: "ss --listening --tcp | grep -P 'LISTEN.+:smtp' || exit 1", timeout: 3s, retries: 0 }
  means:
    {
      services:
        {
          mail:
            {
              ports: [{ published: 25 }, { published: 465 }, { published: 587 }, { published: 993 }],
              healthcheck: { retries: 0 },
            },
        },
    }

a single sign-on with a long command:
  compose: |
    services:
      keycloak:
        image: registry.example/keycloak/keycloak:26.0
        command:
          [
            "start",
            "--http-enabled=true",
            "--hostname=https://sso.example",
          ]
        environment:
          KC_DB_URL: "jdbc:postgresql://db/keycloak?ssl=false&user=${KC_USER:-kc}"
          JAVA_OPTS_APPEND: >-
            -Xms256m
            -Xmx512m
  means:
    services:
      keycloak:
        command: [start, "--http-enabled=true", "--hostname=https://sso.example"]
        environment:
          { KC_DB_URL: "jdbc:postgresql://db/keycloak?ssl=false&user=kc", JAVA_OPTS_APPEND: -Xms256m -Xmx512m }

a registry that keeps its data on its node:
  compose: |
    services:
      registry:
        image: registry:2
        environment: { REGISTRY_STORAGE_DELETE_ENABLED: "true" }
        volumes: [{ type: bind, source: /srv/registry, target: /var/lib/registry, bind: { create_host_path: true } }]
        deploy: { placement: { constraints: [node.hostname == storage1] } }
  means:
    {
      services:
        {
          registry:
            {
              environment: { REGISTRY_STORAGE_DELETE_ENABLED: "true" },
              volumes: [{ bind: { create_host_path: true } }],
            },
        },
    }

database replicas with distinct names:
  compose: |
    x-mongo: &mongo
      image: mongo:8
      command: [mongod, --replSet, rs0, --bind_ip_all]
    services:
      mongo1: { <<: *mongo, volumes: [mongo1:/data/db] }
      mongo2: { <<: *mongo, volumes: [mongo2:/data/db] }
      mongo3: { <<: *mongo, volumes: [mongo3:/data/db] }
    volumes: { mongo1: , mongo2: , mongo3: }
  means:
    services: { mongo3: { command: [mongod, --replSet, rs0, --bind_ip_all], volumes: [{ source: mongo3 }] } }
    volumes: { mongo1: {}, mongo2: {}, mongo3: {} }

an event streaming platform:
  compose: |
    services:
      kafka:
        image: apache/kafka:4.0.0
        environment:
          KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
          KAFKA_NODE_ID: 1
          KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
          KAFKA_LOG_RETENTION_HOURS: 0o17
  means:
    services:
      kafka:
        {
          environment:
            {
              KAFKA_LISTENERS: "PLAINTEXT://:9092,CONTROLLER://:9093",
              KAFKA_NODE_ID: "1",
              KAFKA_LOG_RETENTION_HOURS: "15",
            },
        }
