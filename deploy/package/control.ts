import type { Architecture } from "./architecture.ts";

export interface PackageFacts {
  readonly version: string;
  readonly architecture: Architecture;
  readonly installedKb: number;
  /** "Name <address>". */
  readonly maintainer: string;
}

/** The content of Debian's control file. */
export function controlFile({ version, architecture, installedKb, maintainer }: PackageFacts): string {
  return [
    "Package: skein",
    `Version: ${version}`,
    `Architecture: ${architecture.deb}`,
    `Maintainer: ${maintainer}`,
    `Installed-Size: ${installedKb}`,
    // Node.js needs the first three.
    "Depends: libc6 (>= 2.28), libgcc-s1, libstdc++6, iproute2, nftables, iptables, libnftables1, docker.io (>= 20.10) | docker-ce (>= 5:20.10)",
    // For encrypted networks; the second only where the kernel has no WireGuard.
    "Suggests: wireguard-tools, wireguard-go",
    "Section: admin",
    "Priority: optional",
    "Description: Docker Swarm mode, rebuilt",
    " One cluster of many machines that run Docker Engine: services, stacks, jobs,",
    " overlay networks and published ports, with docker's own command.",
    "",
  ].join("\n");
}
