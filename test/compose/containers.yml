# The project of compose-containers.long.ts.
x-env-file-format: compose
x-base: &base
  image: busybox
  command: sleep 9999
  stop_grace_period: 1s

services:
  process:
    <<: *base
    entrypoint: [env, A=b]
    command: sh -c 'exec sleep "9999"'
    container_name: named_process
    env_file: app.env
    environment: { B: 1, EMPTY: "", UNSET_IN_TEST }
    group_add: [7, 8]
    healthcheck: { test: "true", interval: 2s, timeout: 20s, retries: 9, start_period: 30s }
    hostname: host1
    init: true
    label_file: app.env
    labels: { a: b }
    logging: { driver: json-file, options: { max-size: 1m } }
    pull_policy: missing
    restart: always
    stdin_open: true
    stop_signal: SIGUSR1
    tty: true
    user: "5:6"
    working_dir: /tmp
  limits:
    <<: *base
    cap_add: [NET_ADMIN]
    cap_drop: [ALL]
    cpus: 0.5
    devices: ["/dev/null:/dev/other:rw"]
    mem_limit: 64m
    mem_reservation: 32m
    mem_swappiness: 9
    memswap_limit: 128m
    oom_score_adj: 500
    pids_limit: 99
    scale: 1
    security_opt: ["no-new-privileges:true", seccomp=unconfined]
    shm_size: 8m
    sysctls: { net.core.somaxconn: 99 }
    ulimits: { nofile: { soft: 100, hard: 200 }, core: 0 }
  mounts:
    <<: *base
    configs: [{ source: settings, target: /files/config }]
    read_only: true
    secrets: [key]
    tmpfs: [/mnt/plain, "/mnt/options:exec,size=1m,mode=750,uid=5", "/mnt/defaults:rw,noexec,nosuid", "/mnt/ro:ro"]
    volumes:
      - data:/mnt/data
      - data:/mnt/view:ro
      - /mnt/anonymous
      - ./app.env:/files/bind:ro
      - { type: tmpfs, target: /mnt/long, tmpfs: { size: 2m, mode: 0o700 } }
  client:
    <<: *base
    depends_on: { process: { condition: service_healthy } }
    dns: 127.0.0.9
    dns_opt: ["attempts:1"]
    dns_search: example.test
    extra_hosts: { one: 127.0.0.2 }
    links: ["process:linked"]
    networks: { default: { aliases: [other] } }
    command: httpd -f -h /files
    configs: [{ source: inline, target: /files/index.html, uid: "5", gid: "6", mode: 0o440 }]
    ports: ["${PORT}:80"]
  host:
    <<: *base
    ipc: host
    network_mode: host
    pid: host
  cleared:
    <<: *base
    image: with-entrypoint
    entrypoint: []
    network_mode: none
    deploy: { resources: { limits: { cpus: "0.25", memory: 32m, pids: 50 } } }
  once:
    <<: *base
    command: "true"
    restart: "no"

volumes: { data }
secrets: { key: { file: app.env } }
configs: { settings: { file: app.env }, inline: { content: served } }
