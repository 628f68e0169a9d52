#!/bin/busybox sh
# The first process of a virtual machine (vm.ts). Mounts the host's shared directories with an overlay in memory, and runs /command.
set -e
/bin/busybox --install -s /bin
export PATH=/bin
mount -t devtmpfs devtmpfs /dev
for module in /modules/*; do insmod "$module"; done

mkdir /new
mount -t tmpfs -o mode=755,size=90% tmpfs /new
cd /new
mkdir -p proc sys dev run/lock run/netns tmp root mnt var/lib var/log var/tmp var/cache .vm
chmod 1777 tmp var/tmp
for link in bin sbin lib lib64; do ln -s "usr/$link" "$link"; done
ln -s /run var/run
while read -r tag directory; do
  mkdir -p "/lower/$tag" "/new$directory" ".vm/$tag/upper" ".vm/$tag/work"
  mount -t 9p -o ro,cache=loose,trans=virtio,version=9p2000.L,msize=512000 "$tag" "/lower/$tag"
  mount -t overlay -o "lowerdir=/lower/$tag,upperdir=/new/.vm/$tag/upper,workdir=/new/.vm/$tag/work" overlay "/new$directory"
done </shares

mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mkdir -p /dev/pts /dev/shm
mount -t devpts devpts /dev/pts
mount -t tmpfs tmpfs /dev/shm
ln -s /proc/self/fd /dev/fd
mount --move /dev dev
hostname vm
ip link set lo up
# The address that QEMU's user-mode network forwards ports to.
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0

cp /command .vm/
export PATH=/usr/sbin:/usr/bin HOME=/root
# When the command exits, the kernel panics and QEMU exits.
exec /bin/busybox switch_root /new /bin/sh -e /.vm/command
