# Replaces the shop's database with PostgreSQL under Patroni, which survives the loss of any one of three servers.
# Rename this file to compose.override.yml, so that every deploy reads it.
#
# With its own stack name, a deploy without this file cannot replace the members, and fails because its host is in use.
name: ${STACK:-ha-shop}

services:
  db: !override
    build: members
    command: start-patroni
    init: true
    hostname: "db-{{.Task.Slot}}"
    depends_on: [etcd]
    secrets: [db_password]
    networks: [default, election]
    volumes: [db:/data]
    stop_grace_period: 1m
    deploy: { replicas: 3, placement: { max_replicas_per_node: 1 } }
    x-skein:
      # Patroni's /read-only would also pass for a replica that has stopped replicating.
      ready:
        command: >-
          psql -Atc "select 'ready' where not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver
          where status = 'streaming' and latest_end_lsn - pg_last_wal_replay_lsn() < 1e6)" | grep ready
          || { echo not replicating from the primary; false; }
      primary: { http: ":8008/primary" }
      backup:
        to: offsite
        schedule: "@daily"
        keep: 7d/4w/6m
        command: pg_dump postgres
        restore-command: >-
          until pg_isready -q; do sleep 1; done;
          drop=$$(psql -Atc "select format('drop schema %I cascade;', nspname) from pg_namespace where nspname !~ '^(pg_|information_schema)'") &&
          psql -q -v ON_ERROR_STOP=1 --single-transaction -c "$$drop" -c 'create schema public' -f -
        verify: "@weekly"
        verify-command: until pg_isready -q; do sleep 1; done; psql -c 'select count(*) from orders'

  # Patroni elects the primary in etcd. etcd has no password, so only the database shares a network with it.
  etcd:
    build: members
    command: start-etcd
    hostname: "etcd-{{.Task.Slot}}"
    networks: [election]
    volumes: [etcd:/data]
    deploy: { replicas: 3, placement: { max_replicas_per_node: 1 } }
    x-skein:
      ready: { http: ":2379/health" }
      # After the loss of all servers, a restored etcd would make Patroni wait for members that no longer exist.
      backup: off

networks:
  election:

volumes:
  db: { name: "{{.Service.Name}}-{{.Task.Slot}}" }
  etcd: { name: "{{.Service.Name}}-{{.Task.Slot}}" }
