# Websites with their databases and reverse proxies.

a single web server:
  compose: |
    services:
      web:
        image: nginx:1.29
        ports:
          - "80:80"
  means:
    services: { web: { image: "nginx:1.29", ports: [{ published: 80, target: 80, protocol: tcp, mode: ingress }] } }

an old file with a version, and a database in a volume:
  compose: |
    version: '3'

    services:
      db:
        image: mysql:8.4
        volumes:
          - db_data:/var/lib/mysql
        restart: always
        environment:
          MYSQL_ROOT_PASSWORD: somewordpress
          MYSQL_DATABASE: wordpress
      wordpress:
        depends_on:
          - db
        image: wordpress:latest
        ports:
          - "8000:80"
        restart: always
        environment:
          WORDPRESS_DB_HOST: db:3306
          WORDPRESS_DB_NAME: wordpress
    volumes:
      db_data: {}
  means:
    services:
      db: { restart: always, volumes: [{ type: volume, source: db_data, target: /var/lib/mysql }] }
      wordpress: { depends_on: { db: {} }, environment: { WORDPRESS_DB_HOST: "db:3306" } }
    volumes: { db_data: {} }

environment as a list with special characters in values:
  compose: |
    services:
      cms:
        image: ghost:5
        environment:
          - url=https://blog.example/?a=b&c=d
          - mail__from='Blog' <a@blog.example>
          - NODE_ENV = production
          - EMPTY=
          - "QUOTED=\"x\""
  warnings:
    [
      'services.cms.environment: the variable name "NODE_ENV " starts or ends with whitespace: remove the space next to the =',
    ]
  means:
    services:
      cms:
        environment:
          url: https://blog.example/?a=b&c=d
          mail__from: "'Blog' <a@blog.example>"
          "NODE_ENV ": " production"
          EMPTY: ""
          QUOTED: '"x"'

a proxy that reads labels:
  compose: |
    services:
      traefik:
        image: traefik:v3.4
        command:
          - --providers.swarm=true
          - "--entrypoints.web.address=:80"
        ports:
          - target: 80
            published: 80
            mode: host
        volumes:
          - /var/run/docker.sock:/var/run/docker.sock:ro
        deploy:
          placement:
            constraints: [node.role == manager]
      whoami:
        image: traefik/whoami
        deploy:
          labels:
            - "traefik.http.routers.whoami.rule=Host(`who.example`) && PathPrefix(`/a`)"
            - traefik.http.services.whoami.loadbalancer.server.port=80
  means:
    services:
      traefik:
        command: ["--providers.swarm=true", "--entrypoints.web.address=:80"]
        ports: [{ mode: host, published: 80 }]
        volumes: [{ type: bind, source: /var/run/docker.sock, read_only: true }]
        deploy: { placement: { constraints: [node.role == manager] } }
      whoami:
        deploy:
          labels:
            traefik.http.routers.whoami.rule: "Host(`who.example`) && PathPrefix(`/a`)"
            traefik.http.services.whoami.loadbalancer.server.port: "80"

labels with dollar signs in password hashes:
  compose: |
    services:
      dashboard:
        image: traefik/whoami
        labels:
          traefik.enable: true
          traefik.http.middlewares.auth.basicauth.users: "admin:$$apr1$$H6uskkkW$$IgXLP6ewTrSuBkTrqE8wj/"
  means:
    services:
      dashboard:
        labels:
          traefik.enable: "true"
          traefik.http.middlewares.auth.basicauth.users: "admin:$$apr1$$H6uskkkW$$IgXLP6ewTrSuBkTrqE8wj/"

front and back networks:
  compose: |
    services:
      proxy:
        image: nginx
        networks: [front, back]
      app:
        image: app
        networks:
          back:
            aliases:
              - api.internal
    networks:
      front:
        name: public
        external: true
      back:
        internal: true
  means:
    services:
      { proxy: { networks: { front: null, back: null } }, app: { networks: { back: { aliases: [api.internal] } } } }
    networks: { front: { name: public, external: true }, back: { internal: true } }

a network with a custom subnet:
  compose: |
    services:
      app: { image: app, networks: [lan] }
    networks:
      lan:
        driver: overlay
        attachable: true
        driver_opts:
          com.docker.network.driver.mtu: 1400
        ipam:
          driver: default
          config:
            - subnet: 10.55.0.0/24
              gateway: 10.55.0.1
  means:
    networks:
      lan:
        attachable: true
        driver_opts: { com.docker.network.driver.mtu: "1400" }
        ipam: { config: [{ subnet: 10.55.0.0/24, gateway: 10.55.0.1 }] }

bridge networks from a single-host file:
  compose: |
    services:
      app: { image: app, networks: [app-tier] }
      db: { image: postgres, networks: [app-tier] }
    networks:
      app-tier:
        driver: bridge
  means: { networks: { app-tier: {} } }

a health check on the command line:
  compose: |
    services:
      db:
        image: postgres:17
        healthcheck:
          test: ["CMD-SHELL", "pg_isready -U $${POSTGRES_USER:-postgres}"]
          interval: 10s
          timeout: 5s
          retries: 5
          start_period: 1m30s
  means:
    services:
      db:
        healthcheck:
          test: [CMD-SHELL, "pg_isready -U $${POSTGRES_USER:-postgres}"]
          interval: 10s
          start_period: 1m30s
          retries: 5

a health check as a string:
  compose: |
    services:
      web:
        image: web
        healthcheck:
          test: curl -f http://localhost/health || exit 1
  means: { services: { web: { healthcheck: { test: [CMD-SHELL, "curl -f http://localhost/health || exit 1"] } } } }

a disabled image health check:
  compose: |
    services:
      web:
        image: web
        healthcheck: { disable: true }
  means: { services: { web: { healthcheck: { disable: true } } } }

waiting for a healthy database, and for a migration:
  compose: |
    services:
      app:
        image: app
        depends_on:
          db:
            condition: service_healthy
          migrate:
            condition: service_completed_successfully
      migrate:
        image: app
        command: bin/migrate up
        depends_on: [db]
      db:
        image: postgres
  means:
    services:
      app:
        { depends_on: { db: { condition: service_healthy }, migrate: { condition: service_completed_successfully } } }
      migrate: { command: [bin/migrate, up], deploy: { mode: replicated-job, restart_policy: { condition: none } } }

a port range and UDP:
  compose: |
    services:
      sip:
        image: asterisk
        ports:
          - "5060:5060/udp"
          - "10000-10002:10000-10002/udp"
          - 8088
  means:
    services:
      sip:
        ports:
          - { published: 5060, target: 5060, protocol: udp }
          - { published: 10000, target: 10000, protocol: udp }
          - { published: 10001, target: 10001, protocol: udp }
          - { published: 10002, target: 10002, protocol: udp }
          - { target: 8088, protocol: tcp }

a port from a variable with a default:
  compose: |
    services:
      web:
        image: web
        ports:
          - "${WEB_PORT:-8080}:80"
          - target: ${METRICS:-9100}
            published: ${METRICS:-9100}
  means: { services: { web: { ports: [{ published: 8080, target: 80 }, { published: 9100, target: 9100 }] } } }

loopback-only ports:
  compose: |
    services:
      db:
        image: postgres
        ports:
          - 127.0.0.1:5432:5432
  means: { services: { db: { ports: [{ host_ip: 127.0.0.1, published: 5432, target: 5432 }] } } }

a loopback debug port and a public port:
  compose: |
    services:
      app:
        image: app
        ports:
          - "3000:3000"
          - "127.0.0.1:9229:9229"
  problem: "services.app.ports[1]: all ports of a service must be published on the same addresses"

a file server with configs:
  compose: |
    services:
      web:
        image: nginx
        configs:
          - source: site
            target: /etc/nginx/conf.d/default.conf
            mode: 0440
    configs:
      site:
        content: |
          server {
            listen 80;
            location / { proxy_set_header Host $$host; }
          }
  means:
    services: { web: { configs: [{ source: site, target: /etc/nginx/conf.d/default.conf, mode: 288 }] } }
    configs: { site: { content: "server {\n  listen 80;\n  location / { proxy_set_header Host $$host; }\n}\n" } }

a database's password as a secret:
  files: { db/password.txt: hush }
  compose: |
    services:
      db:
        image: postgres
        environment:
          POSTGRES_PASSWORD_FILE: /run/secrets/db_password
        secrets:
          - db_password
    secrets:
      db_password:
        file: ./db/password.txt
  means:
    services: { db: { secrets: [{ source: db_password }] } }
    secrets: { db_password: { file: /stack/db/password.txt } }

external secrets:
  compose: |
    services:
      app:
        image: app
        secrets:
          - source: key
            target: /app/key.pem
            uid: "103"
            gid: "103"
            mode: 0400
    secrets:
      key:
        external: true
        name: app-key-2
  means:
    services: { app: { secrets: [{ source: key, target: /app/key.pem, uid: "103", gid: "103", mode: 256 }] } }
    secrets: { key: { external: true, name: app-key-2 } }

the legacy syntax for external names:
  compose: |
    version: "3.4"
    services:
      app: { image: app, networks: [shared], volumes: ["files:/files"] }
    networks:
      shared:
        external:
          name: company
    volumes:
      files:
        external:
          name: company-files
  means:
    networks: { shared: { external: { name: company } } }
    volumes: { files: { external: { name: company-files } } }

legacy links:
  compose: |
    web:
      image: web
  problem: "compose.yml:1:1 web: unknown key"

links with aliases:
  compose: |
    services:
      app:
        image: app
        links: ["postgres:db", cache]
      postgres: { image: postgres }
      cache: { image: redis }
  means:
    {
      services:
        { app: { image: app }, postgres: { networks: { default: { aliases: [db] } } }, cache: { image: redis } },
    }
