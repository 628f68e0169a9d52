# Projects for compose-files.long.ts. Each maps file names to their content. `deliberate` quotes the part of
# docs/reference/compose.md that explains why Skein and Docker Compose differ.

interpolation:
  .env: |
    export A=1
    B="two $A\n" # comment
    C='$A # kept'
    D=a#b #c
    E = spaced
    F: colon
    G="a\"b\\c"
    EMPTY=
    SET=overridden
  compose.yml: |
    services:
      web:
        image: a
        command: [$A, $B, $C, $D, $E, $F, $G, $SET, "${EMPTY:-a}", "${EMPTY-a}", "${NO:-${A}}", "${A:+b}", $$A, $COMPOSE_PROJECT_NAME]

an unknown escape sequence in .env:
  deliberate: "Backslashes in `.env`"
  .env: A="\q"
  compose.yml: "services: { web: { image: a, command: [$A] } }"

a quoted backslash in a command:
  deliberate: Backslashes in `command`
  compose.yml: |
    services: { web: { image: a, command: 'echo "\q"' } }

scalars:
  compose.yml: |
    services:
      web:
        image: a
        command: sh -c "echo 'a  b' \"c\"" d\ e ''
        environment: { A: 1.10, B: 010, C: yes, D: True, E: "", SET: , NO: , F: 0x1F, G: 1e3, H: 22:22 }
        mem_limit: 1.5gb
        stop_grace_period: 1m30s

env_file in the compose format:
  a.env: &env |
    A="quoted" # comment
    B='$A'
    C=$A-$SET
    SET
    UNSET
    D="two
    lines"
    E=overridden
  b.env: |
    export F=${A}
    G=
    H="a\qb\\c\"\$A"
  compose.yml: |
    x-env-file-format: compose
    services:
      web: { image: a, env_file: [a.env, b.env], environment: { E: e } }
      raw: { image: a, env_file: [{ path: c.env, format: raw }] }
  c.env: E="later"
  compose.override.yml: "services: { web: { env_file: c.env } }"

env_file in the default format:
  deliberate: Skein takes each value literally
  a.env: *env
  compose.yml: "services: { web: { image: a, env_file: a.env } }"

an override file:
  compose.yml: &base |
    services:
      db: { image: a }
      web:
        image: a
        command: [a, b]
        entrypoint: [c]
        environment: [A=1, B=2]
        labels: { a: b }
        cap_add: [CHOWN]
        dns: 10.0.0.1
        devices: ["/dev/a:/dev/x"]
        extra_hosts: ["a:10.0.0.1"]
        tmpfs: [/run, /tmp]
        ports: ["80:80"]
        volumes: ["/a:/a:ro", "/b:/b"]
        secrets: [{ source: one, target: key }]
        healthcheck: { test: [CMD, a], retries: 2 }
        logging: { driver: local, options: { max-size: 1m } }
        ulimits: { nofile: { soft: 1, hard: 2 } }
        networks: { default: { aliases: [a] } }
        depends_on: { db: { condition: service_healthy } }
    secrets: { one: { environment: SET }, two: { environment: SET } }
  compose.override.yml: |
    services:
      web:
        command: d
        environment: { B: 3 }
        labels: [c=d]
        cap_add: [CHOWN, KILL]
        dns: [10.0.0.2]
        devices: ["/dev/b:/dev/x"]
        extra_hosts: { b: 10.0.0.2 }
        tmpfs: /run
        ports: ["80:80", "81:80"]
        volumes: ["/c:/a"]
        secrets: [{ source: two, target: key }]
        healthcheck: { test: b }
        logging: { driver: json-file }
        ulimits: { nofile: 5 }
        networks: { default: { aliases: [b] } }

replaced values:
  compose.yml: *base
  compose.override.yml: |
    services:
      web:
        ports: !override ["90:90"]
        volumes: !reset []
        command: []
        healthcheck: { disable: true }

an override with empty values:
  deliberate: An empty value in the later file does not clear the earlier value
  compose.yml: *base
  compose.override.yml: "services: { web: { command: , environment: { A: } } }"

an override of a published port:
  deliberate: the same published port
  compose.yml: *base
  compose.override.yml: 'services: { web: { ports: ["127.0.0.1:80:80"] } }'

an override of a secret's target:
  deliberate: the same published port, secret or config
  compose.yml: *base
  compose.override.yml: "services: { web: { secrets: [one] } }"

extends:
  sub/a.env: A=1
  sub/base.yml: 'services: { base: { image: a, env_file: a.env, volumes: ["./a:/a"], environment: [B=1] } }'
  compose.yml: |
    services:
      web: { extends: { file: sub/base.yml, service: base }, environment: [B=2] }
      worker: { extends: web, command: a }

an adjusted include:
  sub/.env: TAG=7
  sub/db.yml: &db |
    services: { db: { image: "a:${TAG:-1}", environment: [A=1], ports: ["80:80"], volumes: ["./a:/a", "data:/b"] } }
    volumes: { data: { labels: [a=b] } }
  compose.yml: |
    include: [sub/db.yml]
    services: { db: { environment: [A=2, B=2], ports: !override ["81:80"] } }
    volumes: { data: { labels: [c=d] } }

two includes with the same service:
  a.yml: *db
  b.yml: "services: { db: { image: b, user: b } }"
  compose.yml: "include: [a.yml, b.yml]"

extends of an included service:
  a.yml: *db
  compose.yml: "{ include: [a.yml], services: { web: { extends: db, user: a } } }"

profiles:
  .env: COMPOSE_PROFILES=on
  compose.yml: |
    services:
      web: { image: a, profiles: ["on"] }
      debug: { image: a, profiles: [debug], network_mode: "service:web", env_file: missing.env, secrets: [key] }
    secrets: { key: { file: missing.txt } }
