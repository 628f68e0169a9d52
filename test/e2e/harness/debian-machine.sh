#!/bin/sh
# Boots a Debian system from this host's files, with systemd as PID 1. The script runs twice: first outside to create
# the cgroup, then as the system itself. All writes stay in memory. Environment variables: CONTROL_GROUP, MACHINE_ROOT
# (the mount point), MACHINE_MARK, MACHINE_NAME (the hostname), REPOSITORY (mounted at /mnt), and IMAGE_COMMAND (run
# before the first boot). If the caller has mounted a file system at MACHINE_ROOT, the system's files survive a reboot.
# If SKEIN_LAB_ENGINE names a directory, its binaries and its daemon.json replace those of the host's engine.
set -eu
groups=/sys/fs/cgroup

if [ "${1:-}" != inside ]; then
  if [ -e $groups/cgroup.controllers ]; then
    # A child cgroup can use only the controllers that its parent delegates.
    for group in $groups $groups/${CONTROL_GROUP%/*}; do
      mkdir -p "$group"
      for controller in $(cat "$group/cgroup.controllers"); do
        echo "+$controller" >"$group/cgroup.subtree_control" 2>/dev/null || :
      done
    done
    set -- $groups
  else
    set -- $groups/*/
  fi
  for hierarchy; do
    group=$hierarchy
    for name in $(echo "$CONTROL_GROUP" | tr / ' '); do
      group=$group/$name
      mkdir -p "$group"
      # In cgroup v1, a cpuset accepts no process until its CPUs and memory nodes are set.
      for file in cpuset.cpus cpuset.mems; do
        [ ! -e "$hierarchy/cgroup.clone_children" ] || [ ! -e "$group/$file" ] || cat "$group/../$file" >"$group/$file"
      done
    done
    echo $$ >"$group/cgroup.procs"
  done
  exec unshare --mount --uts --ipc --pid --cgroup --fork sh "$0" inside
fi

root=$MACHINE_ROOT
mount --make-rprivate /
mountpoint -q "$root" || mount -t tmpfs -o mode=755 tmpfs "$root"
cd "$root"
[ -d changes ] && first_boot=false || first_boot=true
mkdir -p changes work machine docker containerd
# Save the list of cgroup hierarchies now. It is needed later, when the host's hierarchies are no longer visible.
hierarchies=$(cd $groups && ls -d */ | tr -d /)
unified=$(cat $groups/cgroup.controllers 2>/dev/null) || unified=
mount -t overlay -o "lowerdir=/,upperdir=$root/changes,workdir=$root/work" overlay machine
cd machine

name=${MACHINE_NAME:-debian}
hostname "$name"
if $first_boot; then
  echo "$name" >etc/hostname
  echo 127.0.0.1 localhost "$name" >etc/hosts
  # Remove resolv.conf, so that DNS queries fail immediately.
  rm -f etc/resolv.conf
  echo nameserver 127.0.0.1 >etc/resolv.conf
  # Disable all of the host's services except Docker Engine. Also skip device and kernel setup, because the kernel is
  # shared.
  rm -rf etc/systemd/system/*.wants etc/systemd/system/*.requires etc/rc?.d/S* etc/docker/daemon.json
  rm -rf etc/default/skeind var/lib/skein etc/systemd/system/docker.service.d usr/sbin/policy-rc.d
  # A version manager in the profile of the host's root user can delay every SSH command by a minute.
  rm -f root/.bashrc
  for unit in systemd-sysctl systemd-modules-load systemd-remount-fs systemd-udevd systemd-udev-trigger systemd-timesyncd; do
    ln -sf /dev/null etc/systemd/system/$unit.service
  done
  if [ -n "${SKEIN_LAB_ENGINE:-}" ]; then
    for file in usr/sbin/dockerd usr/sbin/docker-proxy usr/bin/containerd usr/bin/containerd-shim-runc-v2 etc/docker/daemon.json; do
      [ ! -e "$SKEIN_LAB_ENGINE/${file##*/}" ] || install -D "$SKEIN_LAB_ENGINE/${file##*/}" $file
    done
  fi
fi

mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
if [ -n "$unified" ]; then
  mount -t cgroup2 cgroup2 sys/fs/cgroup
else
  mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
  for name in $hierarchies; do
    mkdir "sys/fs/cgroup/$name"
    case $name in
      unified) mount -t cgroup2 cgroup2 sys/fs/cgroup/unified ;;
      systemd) mount -t cgroup -o none,name=systemd cgroup sys/fs/cgroup/systemd ;;
      *) mount -t cgroup -o "$name" cgroup "sys/fs/cgroup/$name" ;;
    esac
  done
fi
mount --bind "$REPOSITORY" mnt
for folder in run dev; do
  mount -t tmpfs -o mode=755 tmpfs $folder
done
for folder in docker containerd; do
  mkdir -p var/lib/$folder
  mount --bind "$root/$folder" var/lib/$folder
done
# The kernel is shared, so its boot ID would not change with a reboot of this system.
cat /proc/sys/kernel/random/uuid >"$root/boot_id"
mount --bind "$root/boot_id" proc/sys/kernel/random/boot_id
mkdir dev/net dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666,mode=620 devpts dev/pts
mount -t tmpfs -o mode=1777 tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
# wireguard-go needs the TUN device.
for device in null zero full random urandom tty net/tun; do
  [ -e /dev/$device ] || continue
  : >dev/$device
  mount --bind /dev/$device dev/$device
done

if $first_boot; then
  SYSTEMCTL_SKIP_SYSV=1 chroot . systemctl --quiet enable docker.service docker.socket containerd.service
  chroot . sh -c "$IMAGE_COMMAND"
fi
mkdir run/before
pivot_root . run/before
umount -l /run/before
rmdir /run/before
echo ready
exec env -i container=skein "SKEIN_LAB=$MACHINE_MARK" PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
  /lib/systemd/systemd --unit=multi-user.target </dev/null >/dev/null 2>&1
