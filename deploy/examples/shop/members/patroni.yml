scope: db
log: { level: WARNING }
etcd3:
  hosts: [etcd-1:2379, etcd-2:2379, etcd-3:2379]
restapi:
  listen: 0.0.0.0:8008

# These settings apply when the set is created. Change them later with `patronictl edit-config`.
bootstrap:
  initdb: [data-checksums, { encoding: UTF8 }, { locale: C.UTF-8 }]
  dcs:
    # A failover after the loss of a server takes a little longer than ttl. Patroni supports no less than 20 seconds.
    ttl: 20
    loop_wait: 1
    # The primary steps down if it reaches neither etcd nor all members for this long. Leave room for an election in etcd.
    retry_timeout: 5
    # Never acknowledge a commit that only one server has.
    synchronous_mode: true
    synchronous_mode_strict: true
    # Keep the primary while etcd is down, if all members respond.
    failsafe_mode: true
    # Otherwise, the primary keeps the WAL for a member that is down for only 30 minutes.
    slots: { db_1: { type: physical }, db_2: { type: physical }, db_3: { type: physical } }
    postgresql:
      use_pg_rewind: true
      parameters:
        # With the default timeouts, a lost replica blocks all commits for a minute.
        wal_sender_timeout: 10s
        wal_receiver_timeout: 10s
        # After a failover, commits wait until a replica has connected to the new primary.
        wal_retrieve_retry_interval: 500ms
        wal_keep_size: 256MB
        # Otherwise, a member that is down for days fills the disk of the primary.
        max_slot_wal_keep_size: 4GB

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /data/pg
  pgpass: /tmp/pgpass
  use_unix_socket: true
  remove_data_directory_on_rewind_failure: true
  parameters: { unix_socket_directories: /tmp }
  pg_hba:
    - local all all trust
    - local replication all trust
    - host all all all scram-sha-256
    - host replication postgres all scram-sha-256
  authentication:
    superuser: { username: postgres }
    # A second role with the same secret would be forgotten when the password changes.
    replication: { username: postgres }
watchdog: { mode: "off" }
