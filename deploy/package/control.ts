import type { Architecture } from "./architecture.ts";

export interface PackageMetadata {
  readonly version: string;
  readonly architecture: Architecture;
  readonly installedKb: number;
  /** In the format "Name <address>". */
  readonly maintainer: string;
}

/** The content of Debian's control file. */
export function formatControlFile({ version, architecture, installedKb, maintainer }: PackageMetadata): string {
  return [
    "Package: skein",
    `Version: ${version}`,
    `Architecture: ${architecture.deb}`,
    `Maintainer: ${maintainer}`,
    `Installed-Size: ${installedKb}`,
    // The first three dependencies are for Node.js. No minimum HAProxy version is declared, because Debian 11 ships
    // HAProxy 2.2, and everything except HTTP routes still works there.
    "Depends: libc6 (>= 2.28), libgcc-s1, libstdc++6, iproute2, nftables, iptables, libnftables1, docker.io (>= 20.10) | docker-ce (>= 5:20.10), haproxy, passwd, rsync",
    // Used by encrypted networks. wireguard-go is needed only if the kernel lacks WireGuard.
    // The SSH client is used by SFTP backup targets.
    "Suggests: wireguard-tools, wireguard-go, openssh-client",
    // restic is used by volume backups. It is only recommended, because Debian 11 has no suitable version.
    "Recommends: restic (>= 0.14)",
    "Section: admin",
    "Priority: optional",
    "Description: Docker Swarm mode, rebuilt",
    " Skein joins Docker Engine hosts into a cluster with services, stacks, jobs,",
    " overlay networks and published ports. It works with the standard docker CLI.",
    "",
  ].join("\n");
}
