import { toPackageVersion } from "../../base/release.ts";
import type { Architecture } from "./architecture.ts";

export interface PackageMetadata {
  readonly version: string;
  readonly architecture: Architecture;
  readonly installedKb: number;
  /** The maintainer, in the format "Name <address>". */
  readonly maintainer: string;
}

/** The content of Debian's control file. */
export function formatControlFile({ version, architecture, installedKb, maintainer }: PackageMetadata): string {
  return [
    "Package: skein",
    `Version: ${toPackageVersion(version)}`,
    `Architecture: ${architecture.deb}`,
    `Maintainer: ${maintainer}`,
    `Installed-Size: ${installedKb}`,
    // Node.js needs the first three dependencies. The HAProxy dependency has no minimum version, because Debian 11
    // ships HAProxy 2.2. With that version, everything except HTTP routes works.
    "Depends: libc6 (>= 2.28), libgcc-s1, libstdc++6, iproute2, nftables, iptables, libnftables1, docker.io (>= 20.10) | docker-ce (>= 5:20.10), haproxy, passwd, rsync",
    // Encryption needs wireguard-tools, and also wireguard-go if the kernel lacks WireGuard. SFTP backup targets need the SSH client.
    "Suggests: wireguard-go, openssh-client",
    // Volume backups use restic. It is a recommendation and not a dependency, because Debian 11 has no suitable restic
    // version. Standby copies on XFS and btrfs use filefrag from e2fsprogs to predict their pauses.
    "Recommends: restic (>= 0.14), e2fsprogs, wireguard-tools",
    "Section: admin",
    "Priority: optional",
    "Description: Docker Swarm mode, rebuilt",
    " Skein joins Docker Engine hosts into a cluster with services, stacks, jobs,",
    " overlay networks and published ports. It works with the standard docker CLI.",
    "",
  ].join("\n");
}
