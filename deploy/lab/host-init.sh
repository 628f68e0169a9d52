#!/bin/sh
# PID 1 of a lab host. It sets up this mount namespace to look like a separate machine, prints "ready", and then only
# reaps zombies. When it is killed, the kernel kills all processes of the lab host. Environment variables: HOST_NAME,
# HOST_ROLE, RUN_DIRECTORY, STATE_DIRECTORY, ROUTER, REPOSITORY.
set -eu

hostname "$HOST_NAME"
mount -t proc proc /proc

# Unmounts the mounts inherited from the real host. They would keep removed containers' file systems and other lab
# hosts' network namespaces busy.
mounts=$(cat /proc/mounts)
while read -r _ target _; do
  case $target in
    # A test has attached a disk to this lab host.
    "$STATE_DIRECTORY"/*) ;;
    # umount fails if the mount was already removed with its parent.
    /run/* | /var/lib/docker/* | /var/lib/skein-lab/*) umount -n -l "$target" 2>/dev/null || : ;;
  esac
done <<END
$mounts
END

# Each lab host needs its own /run for plugin sockets, network namespaces, lock files and PID files.
mkdir -p "$RUN_DIRECTORY/run"
mount -t tmpfs -o mode=755,size=64m tmpfs "$RUN_DIRECTORY/run"
cd "$RUN_DIRECTORY/run"
mkdir -p lock mount netns docker/plugins skein cgroup "./${RUN_DIRECTORY#/run/}"
mount --bind "$RUN_DIRECTORY" "./${RUN_DIRECTORY#/run/}"

# Each lab host needs its own /sys, because the inherited /sys shows the real host's network devices.
mount --rbind /sys/fs/cgroup cgroup
mount -t sysfs sysfs /sys
mount --move cgroup /sys/fs/cgroup
rmdir cgroup

# Keeps writes to /etc and /opt private to the lab host, because engines create keys and directories there.
for directory in etc opt; do
  [ -d "/$directory" ] || continue
  upper="$STATE_DIRECTORY/root/$directory"
  mkdir -p "$upper" "$STATE_DIRECTORY/root/work/$directory"
  options="lowerdir=/$directory,upperdir=$upper,workdir=$STATE_DIRECTORY/root/work/$directory"
  if ! mount -t overlay -o "$options" overlay "/$directory" 2>/dev/null; then
    # The lab host's disk is already an overlay file system, so it cannot be the upper layer of another overlay. Use
    # tmpfs instead, although its content is lost when the host is powered off.
    memory="$RUN_DIRECTORY/run/root/$directory"
    mkdir -p "$memory/upper" "$memory/work"
    mount -t overlay -o "lowerdir=/$directory,upperdir=$memory/upper,workdir=$memory/work" overlay "/$directory"
  fi
done

mount --move "$RUN_DIRECTORY/run" /run
cd /
rmdir "$RUN_DIRECTORY/run"
mount --make-rshared /

mkdir -p /etc/docker
[ ! -e /etc/docker/daemon.json ] || rm /etc/docker/daemon.json
echo "$HOST_NAME" >/etc/hostname
ln -sfn "$RUN_DIRECTORY/hosts" /etc/hosts
rm -f /etc/resolv.conf
echo "nameserver $ROUTER" >/etc/resolv.conf
rm -f "$RUN_DIRECTORY/skein.sock" "$RUN_DIRECTORY/docker.sock"
ln -s "$RUN_DIRECTORY/skein.sock" /run/skein/skein.sock
ln -s "$RUN_DIRECTORY/docker.sock" /run/docker.sock
mkdir -p /run/bin /run/busybox
printf '#!/bin/sh\nexec node -- %s/cli/main.ts "$@"\n' "$REPOSITORY" >/run/bin/skein
chmod 755 /run/bin/skein
busybox --install -s /run/busybox
# Forwarding is off, as on a fresh machine. The engine turns it on, and then also sets the FORWARD policy to DROP.
[ "$HOST_ROLE" = client ] || echo 0 >/proc/sys/net/ipv4/ip_forward

echo ready
exec >/dev/null 2>&1 </dev/null
trap '' HUP INT TERM
while :; do
  sleep 86400 &
  wait "$!"
done
