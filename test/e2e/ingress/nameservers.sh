#!/bin/sh
# Runs Knot on ADDRESS:5353 as the primary nameserver of corp.test, and Unbound on ADDRESS:53 as a caching resolver that
# queries only Knot. The TSIG key "skein" may update the zone. Both servers stop when standard input closes.
# Arguments: DIRECTORY ADDRESS TSIG_SECRET [RECORD...]
set -eu
directory=$1 address=$2 secret=$3
shift 3
mkdir -p "$directory"
cd "$directory"
printf '%s\n' '$ORIGIN corp.test.' '$TTL 60' '@ SOA ns admin 1 60 60 60 60' '@ NS ns' "ns A $address" "$@" >zone

cat >knot.conf <<END
server:
  rundir: $directory
  listen: $address@5353
log:
  - target: $directory/knot.log
    any: info
database:
  storage: $directory
key:
  - id: skein
    algorithm: hmac-sha256
    secret: $secret
acl:
  - id: update
    key: skein
    action: update
zone:
  - domain: corp.test
    storage: $directory
    file: zone
    acl: update
END

cat >unbound.conf <<END
server:
  interface: $address
  access-control: 0.0.0.0/0 allow
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  verbosity: 0
  module-config: iterator
  do-not-query-localhost: no
  local-zone: test. nodefault
forward-zone:
  name: .
  forward-addr: $address@5353
END

/usr/sbin/knotd --config knot.conf &
knot=$!
/usr/sbin/unbound -d -c "$directory/unbound.conf" &
unbound=$!
read -r _ || true
kill "$knot" "$unbound"
wait
