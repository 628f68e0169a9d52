import type { probeResultSchema } from "../parse/doctor-message.ts";
import type { Parsed } from "../parse/schema.ts";

/* Message types exchanged by the leader, the nodes and `skein doctor`. */

/** These checks cover the production checklist. They concern the cluster's settings instead of its servers. */
export const checklistChecks = ["backups", "alerts"] as const;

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
  "restic",
  "public-address",
  ...checklistChecks,
] as const;
export type DoctorCheck = (typeof doctorChecks)[number];

/**
 * The maximum number of nodes that probe each other. Larger swarms are split into groups, because the number of node
 * pairs grows quadratically.
 */
export const maxDoctorGroupSize = 32;

/** The steps of a doctor run. All nodes in a group finish a step before any node starts the next step. */
export type DoctorStep = { readonly step: "prepare" } | ProbeStep | { readonly step: "finish" };

export interface ProbeStep {
  readonly step: "probe";
  /** The IDs of the nodes in this probe group that have completed the "prepare" step. */
  readonly nodes: readonly string[];
  readonly managers: readonly (Destination & { readonly id: string })[];
  /** The destination for the egress check. Defaults to the node's nameservers. */
  readonly egress?: Destination;
  /** Workers of the previous version run these two probes only on request. */
  readonly neighbourTables?: true;
  readonly conntrackTable?: true;
}

export interface Destination {
  readonly host: string;
  readonly port: number;
}

/** Maps each kind of probe to its doctor check. */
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

export type ProbeResult = Parsed<typeof probeResultSchema>;

/**
 * The failure values that the leader uses for its diagnosis. Nodes send these exact strings, so the strings must not
 * change. "filtered" means that the packet reached the host but was not delivered to a socket.
 */
export const probeFailures = {
  silent: "no answer",
  refused: "refused",
  filtered: "filtered",
  clientsOnly: "no answer to forwarded requests",
} as const;

/** The response to `POST /skein/v1/doctor`. */
export interface DoctorReport {
  /** True if there are no findings with severity "error". */
  readonly Healthy: boolean;
  readonly Nodes: number;
  readonly Groups: number;
  readonly Checks: readonly CheckSummary[];
  readonly Findings: readonly Finding[];
  /** The number of findings omitted from the list. */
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
  /** The node's name. If the finding concerns traffic between two nodes, this is the sending node. */
  readonly Node: string;
  readonly To?: string;
  readonly Cause: string;
  readonly Remedy: string;
}
