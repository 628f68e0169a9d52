# Packs the files that staging.ts has prepared. rpm.ts defines the skein_* macros.

# gzip and SHA-256 work on every RPM distribution, also in FIPS mode.
%define _binary_payload w6.gzdio
%define _binary_filedigest_algorithm 8
# Ships the official Node.js binary unmodified. It may be for a different architecture than the build host.
%define __os_install_post %{nil}
%define _build_id_links none
%define debug_package %{nil}
# Makes the build reproducible.
%define _buildhost localhost
%define use_source_date_epoch_as_buildtime 1
%define clamp_mtime_to_source_date_epoch 1

Name: skein
Version: %{skein_version}
Release: 1
Summary: Docker Swarm mode, rebuilt
License: Apache-2.0
AutoReqProv: no
Requires: glibc >= 2.28, libgcc, libstdc++, iproute, nftables, iptables, systemd, haproxy, util-linux, rsync, findutils
Requires(post): shadow-utils
# Not "docker", which podman-docker provides too.
Requires: (docker-ce >= 3:20.10 or moby-engine >= 20.10)
Recommends: restic >= 0.14, e2fsprogs, wireguard-tools
Suggests: openssh-clients

%description
A multi-node container orchestrator for hosts with Docker Engine: services,
stacks, jobs, overlay networks and published ports, managed with the docker CLI.

%install
cp -a "$SKEIN_STAGED/." "%{buildroot}"

%post
/usr/lib/skein/bin/create-proxy-user || :
if [ "$1" = 1 ]; then
  systemctl enable --quiet skeind.socket skeind.service || :
fi
# An incomplete package removal may have left this file.
rm -f /etc/docker/plugins/skein.json
if [ -d /run/systemd/system ]; then
  /usr/lib/skein/bin/apply-sysctl
  systemctl daemon-reload || :
  # An upgrade restarts skeind only if it is running. The socket stays open, so that clients wait instead of failing.
  if [ "$1" = 1 ]; then
    systemctl start skeind.socket skeind.service || :
  else
    /usr/lib/skein/bin/start-standby-dns || :
    systemctl try-restart skeind.service || :
  fi
  systemctl is-active --quiet skeind.service || systemctl start skeind-stopped.socket || :
fi

%preun
[ "$1" = 0 ] || exit 0
# Runs the Debian prerm script, which protects the quorum and removes the swarm's containers and networks from this
# host.
(
set -- remove
%include %{skein_prerm}
)
[ $? = 0 ] || exit 1
systemctl disable --quiet skeind.socket skeind.service || :

%postun
# After a removal, or a downgrade to a version without the ingress, nothing would stop the proxy. The proxy can write to
# its PID file, so the signal is sent with the proxy's own permissions.
if ! grep -qs ^X-Ingress= /usr/lib/systemd/system/skeind.service; then
  setpriv --reuid skein-proxy --regid skein-proxy --clear-groups \
    sh -c 'read -r pid </run/skein/ingress/run/haproxy.pid && kill "$pid"' 2>/dev/null || :
  rm -rf /run/skein/ingress /run/skein/proxy-*
fi
[ "$1" = 0 ] || exit 0
rm -rf /run/skein
if [ -d /run/systemd/system ]; then
  systemctl stop skeind-stopped.socket 2>/dev/null || :
  systemctl daemon-reload || :
fi
if [ -e /var/lib/skein/identity.json ]; then
  echo "skein: /var/lib/skein is kept, so this host is the same node after a reinstall. Delete it to discard the node."
fi

%files
%defattr(-,root,root,-)
/usr/bin/skein
/usr/bin/skeind
/usr/lib/skein
/usr/lib/sysctl.d/30-skein.conf
/usr/lib/systemd/system/skeind*
/usr/lib/systemd/system/sockets.target.wants/skeind-stopped.socket
/usr/share/bash-completion/completions/skein
/usr/share/fish/vendor_completions.d/skein.fish
/usr/share/zsh/site-functions/_skein
%doc /usr/share/man/man1/skein*.1.gz
%license /usr/share/licenses/skein
