# Every key in the Compose Specification's schema, with a sample value for each form. Tests use these values to verify
# docs/reference/compose.md. The nested keys of an ignored key are not listed separately, and appear only in that key's
# sample value.

top:
  version: ["3.8", "2.4", 3]
  name: [shop]
  include: [[more.yml], [{ path: more.yml }]]
  include[].path: [third.yml, [third.yml, empty.yml]]
  include[].env_file: [some.env, [some.env]]
  include[].project_directory: [sub]
  models: [{ llm: { name: a, model: b, context_size: 1, runtime_flags: [c] } }]
  services: [{ web: { image: b } }]
  networks: [{ default: { internal: true } }]
  volumes: [{ data: { driver: b } }]
  secrets: [{ key: { file: b.txt } }]
  configs: [{ app: { file: b.txt } }]

services:
  annotations: [{ a: b, c: 1, d: true, e }, [a=b]]
  attach: [false, "false"]
  blkio_config:
    - weight: 10
      weight_device: [{ path: /dev/sda, weight: 10 }]
      device_read_bps: [{ path: /dev/sda, rate: 1m }]
      device_read_iops: [{ path: /dev/sda, rate: 10 }]
      device_write_bps: [{ path: /dev/sda, rate: 1m }]
      device_write_iops: [{ path: /dev/sda, rate: 10 }]
  build:
    - .
    - context: .
      dockerfile: Dockerfile
      dockerfile_inline: FROM a
      entitlements: [a]
      args: { a: b }
      ssh: [default]
      labels: { a: b }
      cache_from: [a]
      cache_to: [a]
      no_cache: true
      additional_contexts: { a: b }
      network: host
      provenance: true
      sbom: true
      pull: true
      target: a
      shm_size: 1m
      extra_hosts: { a: 10.0.0.1 }
      isolation: a
      privileged: true
      secrets: [{ source: key, target: a, uid: "1", gid: "1", mode: 0o440 }]
      tags: [a]
      ulimits: { nofile: { soft: 1, hard: 2 } }
      platforms: [linux/amd64]
  cap_add: [[NET_ADMIN]]
  cap_drop: [[ALL]]
  cgroup: [host]
  cgroup_parent: [a]
  command: [a b, [a, b], null]
  configs: [[app], [{ source: app }]]
  configs[].source: [app2]
  configs[].target: [/etc/a]
  configs[].uid: ["5"]
  configs[].gid: ["5"]
  configs[].mode: [0o400, "0400"]
  container_name: [ab]
  cpu_count: [2, "2"]
  cpu_percent: [50, "50"]
  cpu_period: [50000, 50ms]
  cpu_quota: [50000, 50ms]
  cpu_rt_period: [50000, 50ms]
  cpu_rt_runtime: [50000, 50ms]
  cpu_shares: [5, "5"]
  cpus: [0.5, "0.5"]
  cpuset: ["0,1"]
  credential_spec: [{ config: app }, { file: a }, { registry: a }]
  depends_on: [[other], { other: { condition: service_started } }]
  depends_on.other.condition: [service_started, service_healthy, service_completed_successfully]
  depends_on.gone.required: [false]
  depends_on.other.restart: [true, "true"]
  deploy: [{ replicas: 2 }, null]
  deploy.endpoint_mode: [dnsrr]
  deploy.labels: [{ a: b, c: 1, d: true, e }, [a=b, c]]
  deploy.mode: [global, replicated-job, global-job]
  deploy.placement: [{ constraints: [node.role == worker] }]
  deploy.placement.constraints: [[node.role == worker]]
  deploy.placement.max_replicas_per_node: [2, "2"]
  deploy.placement.preferences: [[{ spread: node.labels.zone }]]
  deploy.placement.preferences[].spread: [node.labels.zone]
  deploy.replicas: [2, "2"]
  deploy.resources: [{ limits: { cpus: 1 } }]
  deploy.resources.limits: [{ cpus: 1 }]
  deploy.resources.limits.cpus: [0.5, "0.5"]
  deploy.resources.limits.memory: [64m]
  deploy.resources.limits.pids: [9, "9"]
  deploy.resources.reservations: [{ cpus: 1 }]
  deploy.resources.reservations.cpus: [0.5, "0.5"]
  deploy.resources.reservations.memory: [64m]
  deploy.resources.reservations.devices: [[{ capabilities: [gpu] }]]
  deploy.resources.reservations.devices[].capabilities: [[gpu]]
  deploy.resources.reservations.devices[].count: [2, "2"]
  deploy.resources.reservations.devices[].device_ids: [["0"]]
  deploy.resources.reservations.devices[].driver: [nvidia]
  deploy.resources.reservations.devices[].options: [{ a: b }, [a=b]]
  deploy.resources.reservations.generic_resources: [[{ discrete_resource_spec: { kind: ssd, value: 2 } }]]
  deploy.resources.reservations.generic_resources[].discrete_resource_spec: [{ kind: ssd, value: "2" }]
  deploy.resources.reservations.generic_resources[].discrete_resource_spec.kind: [ssd]
  deploy.resources.reservations.generic_resources[].discrete_resource_spec.value: [2, "2"]
  deploy.restart_policy: [{ condition: none }]
  deploy.restart_policy.condition: [none, on-failure]
  deploy.restart_policy.delay: [9s]
  deploy.restart_policy.max_attempts: [2, "2"]
  deploy.restart_policy.window: [9s]
  deploy.rollback_config: [{ delay: 9s }]
  deploy.rollback_config.delay: [9s]
  deploy.rollback_config.failure_action: [pause]
  deploy.rollback_config.max_failure_ratio: [0.5, "0.5"]
  deploy.rollback_config.monitor: [9s]
  deploy.rollback_config.order: [start-first]
  deploy.rollback_config.parallelism: [2, "2"]
  deploy.update_config: [{ delay: 9s }]
  deploy.update_config.delay: [9s]
  deploy.update_config.failure_action: [rollback]
  deploy.update_config.max_failure_ratio: [0.5, "0.5"]
  deploy.update_config.monitor: [9s]
  deploy.update_config.order: [start-first]
  deploy.update_config.parallelism: [2, "2"]
  develop:
    - null
    - watch:
        - action: sync+exec
          path: a
          target: b
          ignore: [c]
          include: [d]
          initial_sync: true
          exec: { command: a, user: b, privileged: true, working_dir: /c, environment: { a: b } }
  device_cgroup_rules: [["c 1:3 mr"]]
  devices: [[/dev/a], [{ source: /dev/a }]]
  devices[].source: [/dev/b]
  devices[].target: [/dev/b]
  devices[].permissions: [r]
  dns: [10.0.0.1, [10.0.0.1]]
  dns_opt: [[use-vc]]
  dns_search: [a.example, [a.example]]
  domainname: [a.example]
  entrypoint: [a b, [a, b], null]
  env_file: [some.env, [some.env], [{ path: some.env }]]
  env_file[].path: [some.env]
  env_file[].format: [raw]
  env_file[].required: [false, "false"]
  environment: [{ a: b, c: 1, d: true, e }, [a=b, c]]
  expose: [[80, "81", 82-83/udp]]
  extends: [other, { service: other }]
  extends.service: [third]
  extends.file: [base.yml]
  external_links: [[a, "a:b"]]
  extra_hosts: [{ a: 10.0.0.1, b: [10.0.0.1, 10.0.0.2] }, ["a:10.0.0.1", "b=::1"]]
  gpus: [all, [{ capabilities: [gpu] }]]
  gpus[].capabilities: [[gpu]]
  gpus[].count: [2, "2"]
  gpus[].device_ids: [["0"]]
  gpus[].driver: [nvidia]
  gpus[].options: [{ a: b }, [a=b]]
  group_add: [[7, mail]]
  healthcheck: [{ test: a }]
  healthcheck.disable: [true, "true"]
  healthcheck.interval: [9s]
  healthcheck.retries: [2, "2"]
  healthcheck.start_interval: [9s]
  healthcheck.start_period: [9s]
  healthcheck.test: [a b, [CMD, a], [CMD-SHELL, a b], [NONE]]
  healthcheck.timeout: [9s]
  hostname: [a]
  image: [b]
  init: [true, "true"]
  ipc: [host, none]
  isolation: [hyperv]
  label_file: [some.env, [some.env]]
  labels: [{ a: b, c: 1, d: true, e }, [a=b, c]]
  links: [["other:db"]]
  logging: [{ driver: local }]
  logging.driver: [local]
  logging.options: [{ max-file: 3, tag: a, env }]
  mac_address: ["02:42:ac:11:00:02"]
  mem_limit: [67108864, 64m]
  mem_reservation: [67108864, 64m]
  mem_swappiness: [9, "9"]
  memswap_limit: [1073741824, 1g, -1]
  models: [[llm], { llm: { endpoint_var: a, model_var: b } }]
  network_mode: [host, none]
  networks: [[back], { back }, { back: { aliases: [a] } }]
  networks.back.aliases: [[a]]
  networks.back.driver_opts: [{ a: b, c: 1 }]
  networks.back.gw_priority: [1]
  networks.back.interface_name: [eth9]
  networks.back.ipv4_address: [10.0.0.9]
  networks.back.ipv6_address: ["fd00::9"]
  networks.back.link_local_ips: [[169.254.0.9]]
  networks.back.mac_address: ["02:42:ac:11:00:02"]
  networks.back.priority: [1]
  oom_kill_disable: [true, "true"]
  oom_score_adj: [5, "5"]
  pid: [host, null]
  pids_limit: [9, "9"]
  platform: [linux/arm64]
  ports: [[80], ["8080:80", "90-91:90-91/udp"], [{ target: 80 }]]
  ports[].app_protocol: [http]
  ports[].host_ip: [127.0.0.1]
  ports[].mode: [host]
  ports[].name: [a]
  ports[].protocol: [udp]
  ports[].published: [8080, "8080"]
  ports[].target: [81, "81"]
  post_start: [[{ command: a, user: b, privileged: true, working_dir: /c, environment: { a: b } }]]
  pre_stop: [[{ command: a, user: b, privileged: true, working_dir: /c, environment: { a: b } }]]
  privileged: [true, "true"]
  profiles: [[debug]]
  provider: [{ type: a, options: { b: c } }]
  pull_policy: [always, missing, if_not_present]
  pull_refresh_after: [1h]
  read_only: [true, "true"]
  restart: ["no", always, unless-stopped, on-failure, "on-failure:3"]
  runtime: [runsc]
  scale: [2, "2"]
  secrets: [[key], [{ source: key }]]
  secrets[].source: [key2]
  secrets[].target: [a]
  secrets[].uid: ["5"]
  secrets[].gid: ["5"]
  secrets[].mode: [0o400, "0400"]
  security_opt: [["no-new-privileges:true", seccomp=unconfined]]
  shm_size: [67108864, 64m]
  stdin_open: [true, "true"]
  stop_grace_period: [9s]
  stop_signal: [SIGINT]
  storage_opt: [{ size: 1g }]
  sysctls: [{ net.core.somaxconn: 9, net.ipv4.ip_forward: "1" }, [net.core.somaxconn=9]]
  tmpfs: [/run, [/run, "/tmp:size=1m,mode=700"], "/run:exec"]
  tty: [true, "true"]
  ulimits: [{ nofile: 9 }]
  ulimits.nofile: [9, "9", { soft: 8, hard: 9 }]
  ulimits.nofile.soft: [8, "8"]
  ulimits.nofile.hard: [10, "10"]
  use_api_socket: [true]
  user: ["1000"]
  userns_mode: [host]
  uts: [host]
  volumes: [["data:/a:ro", /b, "./c:/c"], [{ type: volume, source: data, target: /a }]]
  volumes[].type: [tmpfs]
  volumes[].source: [data]
  volumes[].target: [/b]
  volumes[].read_only: [true, "true"]
  volumes[].consistency: [cached]
  volumes[].bind: [{ propagation: rslave }]
  volumes[].bind.create_host_path: [true, "true"]
  volumes[].bind.propagation: [rslave]
  volumes[].bind.recursive: [disabled, writable, readonly]
  volumes[].bind.selinux: [z]
  volumes[].image: [{ subpath: a }]
  volumes[].tmpfs: [{ size: 1m }]
  volumes[].tmpfs.mode: [0o700, "0700"]
  volumes[].tmpfs.size: [1048576, 1m]
  volumes[].volume: [{ nocopy: true }]
  volumes[].volume.labels: [{ a: b }, [a=b]]
  volumes[].volume.nocopy: [true, "true"]
  volumes[].volume.subpath: [a]
  volumes_from: [[other]]
  working_dir: [/a]

networks.back:
  attachable: [true, "true"]
  driver: [overlay, bridge]
  driver_opts: [{ a: b, c: 1 }]
  enable_ipv4: [false, "false"]
  enable_ipv6: [true, "true"]
  external: [true, "true", { name: a }]
  external.name: [a]
  internal: [true, "true"]
  ipam: [{ config: [{ subnet: 10.9.0.0/24 }] }]
  ipam.config: [[{ subnet: 10.9.0.0/24 }]]
  ipam.config[].aux_addresses: [{ a: 10.9.0.9 }]
  ipam.config[].gateway: [10.9.0.9]
  ipam.config[].ip_range: [10.9.0.0/25]
  ipam.config[].subnet: [10.9.1.0/24]
  ipam.driver: [default]
  ipam.options: [{ a: b }]
  labels: [{ a: b, c: 1, d: true, e }, [a=b, c]]
  name: [a]

volumes.data:
  driver: [a]
  driver_opts: [{ a: b, c: 1 }]
  external: [true, "true", { name: a }]
  external.name: [a]
  labels: [{ a: b, c: 1, d: true, e }, [a=b, c]]
  name: [a]

secrets.key:
  driver: [vault]
  driver_opts: [{ a: b }]
  environment: [SET]
  external: [true, "true", { name: a }]
  external.name: [a]
  file: [b.txt]
  labels: [{ a: b, c: 1, d: true, e }, [a=b, c]]
  name: [a]
  template_driver: [golang]

configs.app:
  content: [text]
  environment: [SET]
  external: [true, "true", { name: a }]
  external.name: [a]
  file: [b.txt]
  labels: [{ a: b, c: 1, d: true, e }, [a=b, c]]
  name: [a]
  template_driver: [golang]

# Fields that must be present in the enclosing list item or mapping. Without them, the tested key would have no effect.
within:
  depends_on.gone: { condition: service_started }
  include[]: { path: more.yml }
  configs[]: { source: app }
  secrets[]: { source: key }
  deploy.resources.reservations.generic_resources[].discrete_resource_spec: { kind: hdd, value: 1 }
  devices[]: { source: /dev/a, target: /dev/a }
  env_file[]: { path: quoted.env }
  extends: { service: other }
  healthcheck: { test: c }
  ipam.config[]: { subnet: 10.9.0.0/24 }
  ports[]: { target: 80 }
  ulimits.nofile: { soft: 1, hard: 20 }
  volumes[]: { type: volume, target: /a }

# The sibling keys that must be present for a tested key to be valid.
beside:
  deploy.resources.reservations.devices[].count: &gpu { capabilities: [gpu] }
  deploy.resources.reservations.devices[].device_ids: *gpu
  deploy.resources.reservations.devices[].driver: *gpu
  deploy.resources.reservations.devices[].options: *gpu
  env_file[].required: { path: missing.env }
  gpus[].count: *gpu
  gpus[].device_ids: *gpu
  gpus[].driver: *gpu
  gpus[].options: *gpu
  memswap_limit: { mem_limit: 64m }
  volumes[].bind: { type: bind, source: /x, read_only: true }
  volumes[].read_only: { source: data }
  volumes[].tmpfs: { type: tmpfs }
  volumes[].volume: { source: data }
