# Profiles with the same effect as two of Ubuntu's, for apparmor.long.ts.

# wg may configure networks, and may open only its libraries and the files below /etc/wireguard.
profile wg /usr/bin/wg flags=(attach_disconnected) {
  capability net_admin,
  capability net_bind_service,
  network netlink,
  network inet,
  network inet6,
  signal (receive) peer=unconfined,
  /usr/bin/wg mr,
  /usr/lib{,64}/** mr,
  /etc/{ld.so.cache,nsswitch.conf,hosts,resolv.conf,gai.conf} r,
  /etc/wireguard/{,**} rw,
}

# unshare itself is not restricted, but the commands that it runs have no capabilities.
profile unshare /usr/bin/unshare flags=(attach_disconnected) {
  capability,
  mount,
  network,
  signal,
  /{,**} rwlkm,
  /** pix -> &unshare_child,
}

profile unshare_child flags=(attach_disconnected) {
  audit deny capability,
  mount,
  network,
  signal,
  /{,**} rwlkm,
  /** pix -> &unshare_child,
}
