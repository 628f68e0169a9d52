/** The supported package managers. This file lists the required package names for each of them. */
export type PackageManager = "apt" | "dnf" | "pacman" | "apk";

/** A tool that the lab needs, and the packages that provide it. */
export interface Requirement {
  readonly name: string;
  readonly purpose: string;
  readonly packages: Readonly<Record<PackageManager, string>>;
  /** A command that succeeds if the tool is available. If omitted, the tool is available if `name` is on the PATH. */
  readonly probe?: readonly string[];
}

export const requirements = {
  dockerd: defineRequirement("dockerd", "the container engine", ["docker.io", "moby-engine", "docker", "docker"]),
  docker: defineRequirement("docker", "the docker CLI", ["docker-cli", "docker-cli", "docker", "docker-cli"]),
  ip: defineRequirement("ip", "network namespaces and links", ["iproute2", "iproute", "iproute2", "iproute2"]),
  nft: defineRequirement("nft", "nftables rules", ["nftables", "nftables", "nftables", "nftables"]),
  iptables: defineRequirement("iptables", "the engine's iptables rules", [
    "iptables",
    "iptables-nft",
    "iptables-nft",
    "iptables",
  ]),
  nsenter: defineRequirement("nsenter", "entering namespaces", [
    "util-linux",
    "util-linux",
    "util-linux",
    "util-linux",
  ]),
  busybox: defineRequirement("a static busybox", "the demo images", [
    "busybox-static",
    "busybox",
    "busybox",
    "busybox-static",
  ]),
  haproxy: defineRequirement("haproxy", "the HTTPS ingress", ["haproxy", "haproxy", "haproxy", "haproxy"]),
  pebble: defineRequirement("pebble", "ACME tests", ["pebble", "pebble", "pebble", "pebble"]),
  knot: defineRequirement("knotd", "DNS-01 tests", ["knot", "knot", "knot", "knot"]),
  unbound: defineRequirement("unbound", "DNS failover tests", ["unbound", "unbound", "unbound", "unbound"]),
  keepalived: defineRequirement("keepalived", "floating IP tests", [
    "keepalived",
    "keepalived",
    "keepalived",
    "keepalived",
  ]),
  curl: defineRequirement("curl", "ingress tests", ["curl", "curl", "curl", "curl"]),
  h2load: defineRequirement("h2load", "the ingress benchmark", ["nghttp2-client", "nghttp2", "nghttp2", "nghttp2"]),
  luacheck: defineRequirement("luacheck", "linting Lua scripts", ["lua-check", "luacheck", "luacheck", "luacheck"]),
  registry: defineRequirement("docker-registry", "registry tests", [
    "docker-registry",
    "docker-distribution",
    "distribution",
    "docker-registry",
  ]),
  wg: defineRequirement("wg", "encrypted networks", [
    "wireguard-tools",
    "wireguard-tools",
    "wireguard-tools",
    "wireguard-tools",
  ]),
  wireguard: {
    ...defineRequirement("WireGuard", "encrypted networks", [
      "wireguard-go",
      "kernel-modules",
      "linux",
      "wireguard-go",
    ]),
    probe: ["sh", "-c", "command -v wireguard-go || unshare --net ip link add probe type wireguard"],
  },
  tcpdump: defineRequirement("tcpdump", "encryption tests", ["tcpdump", "tcpdump", "tcpdump", "tcpdump"]),
  openssl: defineRequirement("openssl", "cross-checking certificates in tests", [
    "openssl",
    "openssl",
    "openssl",
    "openssl",
  ]),
  chromium: {
    ...defineRequirement("chromium", "dashboard tests", ["chromium", "chromium", "chromium", "chromium"]),
    probe: ["sh", "-c", "command -v chromium || command -v chromium-browser || command -v google-chrome"],
  },
  prometheus: defineRequirement("prometheus", "monitoring example tests", [
    "prometheus",
    "golang-github-prometheus",
    "prometheus",
    "prometheus",
  ]),
  zsh: defineRequirement("zsh", "shell completion tests", ["zsh", "zsh", "zsh", "zsh"]),
  fish: defineRequirement("fish", "shell completion tests", ["fish", "fish", "fish", "fish"]),
  socat: defineRequirement("socat", "monitoring example tests", ["socat", "socat", "socat", "socat"]),
  dockerPy: {
    ...defineRequirement("docker-py", "access control tests", [
      "python3-docker",
      "python3-docker",
      "python-docker",
      "py3-docker-py",
    ]),
    probe: ["/usr/bin/python3", "-c", "import docker"],
  },
  ansible: defineRequirement("ansible-playbook", "the Ansible test", ["ansible", "ansible", "ansible", "ansible"]),
  cfssl: defineRequirement("cfssl", "external CA tests", [
    "golang-cfssl",
    "golang-github-cloudflare-cfssl",
    "cfssl",
    "cfssl",
  ]),
  faketime: defineRequirement("faketime", "clock skew tests", [
    "faketime",
    "libfaketime",
    "libfaketime",
    "libfaketime",
  ]),
  rsync: defineRequirement("rsync", "volume moves", ["rsync", "rsync", "rsync", "rsync"]),
  attr: defineRequirement("setfattr", "volume move tests", ["attr", "attr", "attr", "attr"]),
  restic: defineRequirement("restic", "volume backups", ["restic", "restic", "restic", "restic"]),
  sshd: defineRequirement("sshd", "SSH tests", ["openssh-server", "openssh-server", "openssh", "openssh-server"]),
  conntrack: defineRequirement("conntrack", "the package of build 984c749", [
    "conntrack",
    "conntrack-tools",
    "conntrack-tools",
    "conntrack-tools",
  ]),
  sudo: defineRequirement("sudo", "SSH tests", ["sudo", "sudo", "sudo", "sudo"]),
  ssh: defineRequirement("ssh", "SSH tests and SFTP backup targets", [
    "openssh-client",
    "openssh-clients",
    "openssh",
    "openssh-client",
  ]),
  postgresql: {
    ...defineRequirement("PostgreSQL", "database tests", [
      "postgresql",
      "postgresql-server",
      "postgresql",
      "postgresql",
    ]),
    probe: ["sh", "-c", "ls /usr/lib/postgresql/*/bin/postgres"],
  },
  sqlite: defineRequirement("sqlite3", "database tests", ["sqlite3", "sqlite", "sqlite", "sqlite"]),
  xfs: defineRequirement("mkfs.xfs", "standby tests", ["xfsprogs", "xfsprogs", "xfsprogs", "xfsprogs"]),
  btrfs: defineRequirement("mkfs.btrfs", "standby tests", ["btrfs-progs", "btrfs-progs", "btrfs-progs", "btrfs-progs"]),
  filefrag: defineRequirement("filefrag", "standby tests", ["e2fsprogs", "e2fsprogs", "e2fsprogs", "e2fsprogs-extra"]),
  age: defineRequirement("age", "backup tests", ["age", "age", "age", "age"]),
  qemu: defineRequirement("qemu-system-x86_64", "the power failure test", [
    "qemu-system-x86",
    "qemu-system-x86-core",
    "qemu-system-x86",
    "qemu-system-x86_64",
  ]),
  qemuArm: defineRequirement("qemu-system-aarch64", "the arm64 package test", [
    "qemu-system-arm",
    "qemu-system-aarch64-core",
    "qemu-system-aarch64",
    "qemu-system-aarch64",
  ]),
  mmdebstrap: defineRequirement("mmdebstrap", "test VM disk images", [
    "mmdebstrap",
    "mmdebstrap",
    "mmdebstrap",
    "mmdebstrap",
  ]),
  rpmbuild: defineRequirement("rpmbuild", "RPM tests", ["rpm", "rpm-build", "rpm-tools", "rpm"]),
  cpio: defineRequirement("cpio", "the initramfs of the power failure test", ["cpio", "cpio", "cpio", "cpio"]),
  kmod: defineRequirement("modprobe", "the kernel modules of the power failure test", ["kmod", "kmod", "kmod", "kmod"]),
  redis: defineRequirement("redis-server", "the redis image", ["redis-server", "redis", "redis", "redis"]),
} as const satisfies Record<string, Requirement>;

/** The properties of this host that determine the setup plan. */
export interface HostInfo {
  readonly linux: boolean;
  readonly root: boolean;
  readonly namespaces: boolean;
  readonly manager: PackageManager | undefined;
  readonly missing: readonly Requirement[];
}

/** The setup action: do nothing, install packages, or fail with a reason. */
export type SetupPlan =
  | { readonly kind: "ready" }
  | { readonly kind: "install"; readonly packages: readonly string[] }
  | { readonly kind: "refuse"; readonly reason: string };

/**
 * Plans the setup. The plan installs packages only when running as root on Debian or Ubuntu. Otherwise, the plan
 * contains the command that the user must run.
 */
export function planSetup(host: HostInfo): SetupPlan {
  const { linux, root, namespaces, manager, missing } = host;
  if (!linux) return failSetup(["The lab requires Linux, because its hosts are Linux namespaces."]);
  if (root && !namespaces)
    return failSetup([
      "The lab requires network and mount namespaces, but `unshare --mount --net true` fails on this host.",
      "Use a virtual machine, or a container that was started with --privileged.",
    ]);
  if (missing.length === 0 && root) return { kind: "ready" };
  if (manager === "apt" && root) return { kind: "install", packages: getPackageNames(missing, manager) };
  const lines = missing.map((requirement) => `  ${requirement.name}: ${requirement.purpose}`);
  if (missing.length > 0) lines.unshift("Missing on this host:");
  // Before Debian 13, and on Ubuntu, docker-cli does not exist, because docker.io contains the CLI.
  const listed = missing.filter((item) => manager !== "apt" || item !== requirements.docker);
  if (listed.length > 0) lines.push("", "To install, run:", `  ${formatInstallCommand(listed, manager, root)}`);
  if (!root && lines.length > 0) lines.push("");
  if (!root) lines.push("The lab creates network namespaces and starts engines. Run the command again as root (sudo).");
  return failSetup(lines);
}

/** Returns the names of the packages that provide these requirements, without duplicates. */
export function getPackageNames(missing: readonly Requirement[], manager: PackageManager): readonly string[] {
  return [...new Set(missing.map((requirement) => requirement.packages[manager]))];
}

function formatInstallCommand(
  missing: readonly Requirement[],
  manager: PackageManager | undefined,
  root: boolean,
): string {
  if (manager === undefined) return `your package manager, with: ${missing.map(({ name }) => name).join(", ")}`;
  const command = {
    apt: "apt-get install --no-install-recommends",
    dnf: "dnf install",
    pacman: "pacman -S",
    apk: "apk add",
  }[manager];
  return `${root ? "" : "sudo "}${command} ${getPackageNames(missing, manager).join(" ")}`;
}

function failSetup(lines: readonly string[]): SetupPlan {
  return { kind: "refuse", reason: [...lines, "Nothing was changed."].join("\n") };
}

function defineRequirement(
  name: string,
  purpose: string,
  packages: readonly [string, string, string, string],
): Requirement {
  const [apt, dnf, pacman, apk] = packages;
  return { name, purpose, packages: { apt, dnf, pacman, apk } };
}
