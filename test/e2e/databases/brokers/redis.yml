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
        fi
        exec redis-server /data/redis.conf
    x-skein:
      ready: { command: "redis-cli info replication | grep -e master_link_status:up -e state=online" }
      # A restarted master calls itself the master and gets its replicas back, even while Sentinel promotes one of them.
      # It would lose the writes that it accepts then, so two Sentinels must confirm it, and none may be replacing it.
      primary:
        command: |
          redis-cli role | grep -qx master || exit 1
          views=$$(for n in 1 2 3; do timeout 2 redis-cli -h sentinel-$$n -p 26379 --csv sentinel master main & done; wait)
          case $$views in *o_down* | *failover_in_progress*) exit 1 ;; esac
          [ $$(echo "$$views" | grep -c "\"$$(hostname)\".*\"flags\",\"master\"") -ge 2 ]

  # The servers converge only once the Sentinels confirm a master, so neither service can depend on the other.
  sentinel:
    <<: *member
    hostname: "sentinel-{{.Task.Slot}}"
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
