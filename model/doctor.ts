/* What the leader, the nodes and `skein doctor` tell each other. */

export const doctorChecks = [
  "node",
  "control-port",
  "data-port",
  "encryption-port",
  "mtu",
  "clock",
  "names",
  "virtual-ip",
  "mesh",
  "egress",
  "neighbour-table",
  "conntrack-table",
] as const;
export type DoctorCheck = (typeof doctorChecks)[number];

/** How many nodes test each other. A larger swarm is divided into groups, because the number of pairs grows with the square. */
export const doctorGroupMax = 32;

/** The steps of a run. All nodes of a group finish one before any begins the next. */
export type DoctorStep = { readonly step: "prepare" } | ProbeStep | { readonly step: "finish" };

export interface ProbeStep {
  readonly step: "probe";
  /** The ids of the group's nodes that are prepared. */
  readonly nodes: readonly string[];
  readonly managers: readonly (Destination & { readonly id: string })[];
  /** Without it, the way outside is tested with the node's own nameservers. */
  readonly egress?: Destination;
  /** The leader accepts results of the kind `neighbourTable`. Older leaders reject a reply that has one. */
  readonly neighbourTables?: true;
  /** The same for `conntrackTable`. */
  readonly conntrackTable?: true;
}

export interface Destination {
  readonly host: string;
  readonly port: number;
}

/** What nodes try. Each is part of one check. */
export const probeKinds = {
  manager: "control-port",
  sendData: "data-port",
  receiveData: "data-port",
  sendEncrypted: "encryption-port",
  receiveEncrypted: "encryption-port",
  wireguard: "encryption-port",
  fullPacket: "mtu",
  networkMtu: "mtu",
  resolver: "names",
  nameserver: "names",
  serviceName: "names",
  translation: "virtual-ip",
  virtualIp: "virtual-ip",
  mesh: "mesh",
  hostEgress: "egress",
  taskEgress: "egress",
  ipv6Egress: "egress",
  neighbourTable: "neighbour-table",
  conntrackTable: "conntrack-table",
} as const satisfies Record<string, DoctorCheck>;
export type ProbeKind = keyof typeof probeKinds;

export interface ProbeResult {
  readonly kind: ProbeKind;
  /** The id of the other node. */
  readonly peer?: string;
  /** What was tried, for people: a port, an address, a name. */
  readonly subject: string;
  /** What went wrong; absent if nothing did. */
  readonly failure?: string;
}

/** The failures that decisions depend on. "filtered" is a packet that reached the machine, but no socket there. */
export const probeFailures = {
  silent: "no answer",
  refused: "refused",
  filtered: "filtered",
  clientsOnly: "no answer to forwarded requests",
} as const;

/** The answer to `POST /skein/v1/doctor`. */
export interface DoctorReport {
  /** Whether no finding is an error. */
  readonly Healthy: boolean;
  readonly Nodes: number;
  readonly Groups: number;
  readonly Checks: readonly CheckSummary[];
  readonly Findings: readonly Finding[];
  /** How many findings are counted, but not listed. */
  readonly Omitted: number;
}

export interface CheckSummary {
  readonly Check: DoctorCheck;
  readonly Passed: number;
  readonly Warnings: number;
  readonly Errors: number;
}

export interface Finding {
  readonly Check: DoctorCheck;
  readonly Severity: "error" | "warning";
  /** The name of the node; of the sender, if the finding is about a pair. */
  readonly Node: string;
  readonly To?: string;
  readonly Cause: string;
  readonly Remedy: string;
}
