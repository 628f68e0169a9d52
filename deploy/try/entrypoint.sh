#!/bin/sh
# Prepares the container for nested Docker Engines, and starts the lab.
set -eu

fail() {
  echo "skein: $1" >&2
  exit 1
}

unshare --mount --net true 2>/dev/null ||
  fail "failed to create a namespace: the container must be privileged. Start it with deploy/try/compose.yml."

# With cgroup v2, a cgroup can pass its controllers to its children only while it has no processes of its own.
cgroup=/sys/fs/cgroup
if [ -e $cgroup/cgroup.controllers ]; then
  mkdir -p $cgroup/init
  while read -r pid <$cgroup/cgroup.procs; do
    # The kernel lists a process of another PID namespace as 0.
    [ "$pid" != 0 ] || fail "the container shares the host's cgroups. Start it with deploy/try/compose.yml."
    echo "$pid" 2>/dev/null >$cgroup/init/cgroup.procs || [ ! -e "/proc/$pid" ] ||
      fail "failed to move process $pid to the cgroup $cgroup/init"
  done
  for controller in $(cat $cgroup/cgroup.controllers); do
    echo "+$controller" >$cgroup/cgroup.subtree_control
  done
fi

node node/host/check-trial.ts

# Every node has its own network namespace, so the host's choice of iptables backend does not matter. The kernel only has
# to support one of the backends.
for backend in nft legacy none; do
  [ $backend != none ] || fail "the kernel that runs Docker supports NAT with neither iptables-nft nor iptables-legacy."
  ! unshare --net iptables-$backend -t nat -A POSTROUTING -m addrtype --src-type LOCAL -j MASQUERADE 2>/dev/null || break
done
for program in iptables ip6tables; do
  update-alternatives --quiet --set $program /usr/sbin/$program-$backend
done

exec node deploy/try/main.ts
