#!/bin/sh
# Writes the disk image for a server (server.ts). Runs in its own mount namespace, in an empty working directory. Usage:
# disk-image.sh ROOT_TREE native|foreign PACKAGE [FILE...]. The files are copied to /root.
set -eu
tree=$1 kind=$2 package=$3
shift 3

mkdir memory root
mount -t tmpfs tmpfs memory
mkdir -m 755 memory/upper memory/work
mount -t overlay -o "lowerdir=$tree,upperdir=memory/upper,workdir=memory/work" overlay root
mkdir -p root/root root/etc/systemd/network root/etc/systemd/system/multi-user.target.wants
cp "$package" root/root/skein.deb
for file; do cp "$file" root/root/; done

units=root/etc/systemd/system
enable() { ln -sf "$1" "$units/multi-user.target.wants/"; }

# The host name comes from the kernel's command line, and the address from the MAC address.
rm -f root/etc/hostname root/etc/resolv.conf
: >root/etc/machine-id
echo '127.0.0.1 localhost' >root/etc/hosts
echo 'nameserver 192.0.2.1' >root/etc/resolv.conf
for number in 11 12; do
  printf '[Match]\nMACAddress=52:54:00:00:00:%s\n[Network]\nAddress=192.0.2.%s/24\nGateway=192.0.2.1\nLinkLocalAddressing=no\n' \
    $number $number >root/etc/systemd/network/$number.network
done
enable /lib/systemd/system/systemd-networkd.service
enable /lib/systemd/system/systemd-networkd-wait-online.service

# Exposes a root shell and Skein's API socket to the test. They are reachable only from the servers' private network
# namespace.
printf '[Service]\nEnvironment=HOME=/root\nExecStart=/bin/busybox nc -ll -p 23 -e /bin/sh\n' >$units/test-shell.service
printf '[Socket]\nListenStream=2375\n' >$units/test-api.socket
printf '[Service]\nExecStart=/lib/systemd/systemd-socket-proxyd /run/skein/skein.sock\n' >$units/test-api.service
enable ../test-shell.service
enable ../test-api.socket
# These units would only waste emulated CPU time.
for unit in getty.target serial-getty@.service systemd-logind.service timers.target e2scrub_reap.service ldconfig.service; do
  ln -sf /dev/null $units/$unit
done

if [ "$kind" = native ]; then
  mount -t proc proc root/proc
  chroot root dpkg --install /root/skein.deb
  umount root/proc
  rm root/root/skein.deb
else
  # In a foreign-architecture image, no maintainer scripts have run, and the guest installs Skein's package itself.
  echo 'root:x:0:0::/root:/bin/sh' >root/etc/passwd
  printf 'root:x:0:\ndocker:x:200:\n' >root/etc/group
  for name in iptables iptables-save iptables-restore ip6tables; do ln -sf xtables-nft-multi root/usr/sbin/$name; done
  mkdir -p root/var/lib/dpkg/info root/var/lib/dpkg/updates
  rmdir root/var/run
  ln -s /run root/var/run
  : >root/var/lib/dpkg/status
  enable /lib/systemd/system/containerd.service
  enable /lib/systemd/system/docker.service
fi

mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 -d root disk.img 3G
