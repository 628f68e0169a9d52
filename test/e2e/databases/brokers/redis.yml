x-member: &member
  image: brokers:latest
  init: true
  environment: { VERSION: "${VERSION}" }
  volumes: [data:/data]
  deploy: { replicas: 3, placement: { max_replicas_per_node: 1 } }

services:
  server:
    <<: *member
    hostname: "redis-{{.Task.Slot}}"
    # Sentinel rewrites the configuration files, so they are in the volumes.
    command:
      - sh
      - -c
      - |
        if [ ! -e /data/redis.conf ]; then
          printf '%s\n' 'dir /data' 'appendonly yes' 'protected-mode no' "replica-announce-ip $$(hostname)" >/data/redis.conf
          [ $$(hostname) = redis-1 ] || echo 'replicaof redis-1 6379' >>/data/redis.conf
        elif ! grep -q ^replicaof /data/redis.conf; then
          # A master that returns during Sentinel's failover accepts writes, and loses them when it is demoted.
          sleep 20
        fi
        exec redis-server /data/redis.conf
    x-skein:
      ready: { command: "redis-cli info replication | grep -e master_link_status:up -e state=online" }
      # A former master calls itself the master until Sentinel demotes it, but it has no replica.
      primary: { command: "redis-cli role | grep -qx master && redis-cli info replication | grep -q state=online" }

  sentinel:
    <<: *member
    hostname: "sentinel-{{.Task.Slot}}"
    depends_on: [server]
    command:
      - sh
      - -c
      - |
        [ -e /data/sentinel.conf ] || printf 'sentinel %s\n' 'resolve-hostnames yes' 'announce-hostnames yes' \
          "announce-ip $$(hostname)" 'monitor main redis-1 6379 2' 'down-after-milliseconds main 5000' \
          'failover-timeout main 15000' >/data/sentinel.conf
        exec redis-server /data/sentinel.conf --sentinel
    x-skein:
      ready: { command: "redis-cli -p 26379 sentinel ckquorum main | grep ^OK" }

volumes:
  data: { name: "{{.Service.Name}}-{{.Task.Slot}}" }
