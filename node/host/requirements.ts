/** A requirement that this host does not meet. Includes a message for the administrator. */
export interface UnmetRequirement {
  readonly text: string;
  /** True if task networking cannot work without this requirement. */
  readonly isFatal: boolean;
}

interface Requirement {
  /** A command that fails if the requirement is not met. It runs in a separate network namespace. */
  readonly probe: string;
  readonly description: string;
  readonly hint: string;
  readonly isFatal: boolean;
}

/** The commands that configure the data plane. `versionCommand` prints each command's version. */
const commands = {
  ip: {
    probe: "ip -j link show lo",
    versionCommand: "ip -V",
    description: "the ip command from iproute2 (BusyBox's ip is not sufficient)",
    hint: "install iproute2",
    isFatal: true,
  },
  nft: {
    probe: "nft --version",
    versionCommand: "nft --version",
    description: "the nft command, version 0.9.8 or newer",
    hint: "install or upgrade nftables",
    isFatal: true,
  },
  iptables: {
    probe: "iptables --version",
    versionCommand: "iptables --version",
    description: "the iptables command (without it, the engine's firewall may drop task traffic)",
    hint: "install iptables",
    isFatal: false,
  },
  library: {
    probe: `sh -c 'test -z "$(LD_PRELOAD=libnftables.so.1 sh -c : 2>&1)"'`,
    versionCommand: "nft --version",
    description: "the library libnftables.so.1",
    hint: "install libnftables1 (Debian, Ubuntu) or nftables",
    isFatal: true,
  },
} as const satisfies Record<string, Requirement & { readonly versionCommand: string }>;

const linkRequirements = {
  veth: createLinkRequirement("veth pairs", "CONFIG_VETH", "lack0 type veth peer name lack1"),
  bridges: createLinkRequirement("bridges", "CONFIG_BRIDGE", "lack2 type bridge"),
  vxlan: createLinkRequirement("VXLAN", "CONFIG_VXLAN", "lack3 type vxlan id 1 dstport 4789 local 127.0.0.1"),
  policyRouting: createKernelRequirement(
    "policy routing",
    "CONFIG_IP_MULTIPLE_TABLES",
    "ip rule add fwmark 1 lookup 1",
  ),
} as const;

const filterOutputHook = "type filter hook output priority 0;";
const natOutputHook = "type nat hook output priority 0;";
const nftRequirements = {
  tables: createNftRequirement("nftables", "CONFIG_NF_TABLES and CONFIG_NF_TABLES_IPV4", filterOutputHook),
  nat: createNftRequirement("nftables NAT", "CONFIG_NFT_NAT", `${natOutputHook} dnat to 192.0.2.1;`),
  tracking: createNftRequirement(
    "connection tracking",
    "CONFIG_NF_CONNTRACK and CONFIG_NFT_CT",
    `${filterOutputHook} ct mark 1 accept;`,
  ),
  zones: {
    ...createNftRequirement(
      "conntrack zones",
      "CONFIG_NF_CONNTRACK_ZONES and CONFIG_NF_TABLES_INET",
      `${filterOutputHook} ct original zone set 1;`,
      { family: "inet" },
    ),
    isFatal: false,
  },
  timeouts: {
    ...createNftRequirement(
      "conntrack timeout policies",
      "CONFIG_NF_CONNTRACK_TIMEOUT and CONFIG_NFT_LIMIT",
      `${filterOutputHook} limit rate 1/minute ct timeout set "lack";`,
      { objects: "ct timeout lack { protocol tcp; l3proto ip; policy = { syn_sent: 1 }; }; " },
    ),
    isFatal: false,
  },
  bridgeRules: {
    ...createNftRequirement("nftables for bridges", "CONFIG_NF_TABLES_BRIDGE", filterOutputHook, { family: "bridge" }),
    isFatal: false,
  },
  routes: createNftRequirement(
    "nftables route lookups",
    "CONFIG_NFT_FIB_IPV4",
    `${filterOutputHook} fib daddr type local accept;`,
  ),
  chance: createNftRequirement(
    "nftables load balancing",
    "CONFIG_NFT_NUMGEN",
    `${filterOutputHook} numgen random mod 2 0 accept;`,
  ),
  shares: createNftRequirement(
    "nftables sticky load balancing",
    "CONFIG_NFT_HASH",
    `${filterOutputHook} jhash ip saddr mod 2 0 accept;`,
  ),
  refusals: createNftRequirement(
    "the nftables reject statement",
    "CONFIG_NFT_REJECT_IPV4",
    `${filterOutputHook} reject;`,
  ),
  ranges: createNftRequirement(
    "nftables sets with concatenated ranges",
    "CONFIG_NF_TABLES on Linux 5.10 or newer",
    `${filterOutputHook} ip saddr . ip daddr { 192.0.2.1 . 192.0.2.0/24, 192.0.2.2 . 198.51.100.0/24 } accept;`,
  ),
  earlyRefusals: createNftRequirement(
    "the reject statement in the prerouting hook",
    "CONFIG_NFT_REJECT on Linux 5.10 or newer",
    "type filter hook prerouting priority 0; reject;",
  ),
} as const;

const requirements: Readonly<Record<string, Requirement>> = { ...commands, ...linkRequirements, ...nftRequirements };
const tab = "\t";

/**
 * A shell script to run in a temporary network namespace. It prints one line for each unmet requirement, followed by
 * the installed versions.
 */
export const probeScript = [
  "lacks=",
  `try() { lack=$1; shift; said=$("$@" 2>&1 >/dev/null) || { lacks=1; echo "$lack${tab}"$said; }; }`,
  ...Object.entries({ ...commands, ...linkRequirements }).map(([name, { probe }]) => `try ${name} ${probe}`),
  // First test all nftables rules in one call. If that call fails, test each rule separately.
  `nft '${Object.values(nftRequirements)
    .map(({ table }) => table)
    .join("; ")}' 2>/dev/null || {`,
  ...Object.entries(nftRequirements).map(([name, { probe }]) => `  try ${name} ${probe}`),
  "}",
  '[ -z "$lacks" ] || {',
  `  echo "kernel${tab}Linux $(uname -r)"`,
  ...Object.entries(commands).map(
    ([name, { versionCommand }]) => `  echo "${name}-version${tab}"$(${versionCommand} 2>/dev/null)`,
  ),
  "}",
].join("\n");

/** Parses the output of `probeScript`. */
export function parseProbeOutput(output: string): readonly UnmetRequirement[] {
  const lines = output.split("\n").map((line) => line.split(tab, 2));
  const results = new Map(lines.map(([name = "", text = ""]) => [name, text]));
  // A syntax error means that nft is too old, regardless of what the kernel supports.
  const isNftOutdated = Object.keys(nftRequirements).some(
    (name) => results.get(name)?.includes("syntax error") === true,
  );
  const unmetRequirementNames = new Set([...results.keys(), ...(isNftOutdated ? ["nft"] : [])]);
  const untestedRequirements = new Set([
    ...(unmetRequirementNames.has("ip") ? Object.keys(linkRequirements) : []),
    ...(unmetRequirementNames.has("nft") ? Object.keys(nftRequirements) : []),
  ]);
  return Object.entries(requirements)
    .filter(([name]) => unmetRequirementNames.has(name) && !untestedRequirements.has(name))
    .map(([name, { description, hint, isFatal }]) => {
      const found = name in commands ? results.get(`${name}-version`) || "none" : results.get("kernel");
      return { text: `this host is missing ${description}; found: ${found}; fix: ${hint}`, isFatal };
    });
}

function createLinkRequirement(description: string, option: string, linkArguments: string): Requirement {
  return createKernelRequirement(description, option, `ip link add ${linkArguments}`);
}

function createNftRequirement(
  description: string,
  option: string,
  chain: string,
  { family = "ip", objects = "" } = {},
): Requirement & { table: string } {
  const table = `table ${family} lack { ${objects}chain lack { ${chain} }; }; delete table ${family} lack`;
  return { ...createKernelRequirement(description, option, `nft '${table}'`), table };
}

function createKernelRequirement(description: string, option: string, probe: string): Requirement {
  const hint = `boot a kernel with ${option}, or install its missing modules; if the kernel was just upgraded, reboot the host`;
  return { probe, description: `${description} in the kernel`, hint, isFatal: true };
}
