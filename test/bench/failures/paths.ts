/** The port of each service's Redis server. `web` and `solo` also publish this port. */
export const servicePorts = { web: 7001, rr: 7002, solo: 7003, db: 7004 } as const;
export type ServiceName = keyof typeof servicePorts;

export const routeHost = "web.test";
export const webhookPort = 7000;
export const requestIntervalMs = 250;
export const requestTimeoutMs = 5_000;

/** One kind of request that the benchmark sends throughout a scenario. */
export interface Path {
  readonly name: string;
  /** The client is a task on w1, or a host outside the cluster that connects to w1. */
  readonly from: "task" | "outside";
  readonly client: "new" | "persistent" | "waiting" | "http" | "write";
  readonly service?: ServiceName;
  /** The client tries the next address after a connection error, as libpq and Python do. Others use only the first. */
  readonly triesAllAddresses?: true;
  /** Swarm has no routes, and needs IPVS for virtual IPs and published ports. */
  readonly isSkeinOnly?: true;
}

export const paths: readonly Path[] = [
  { name: "port", from: "outside", client: "new", service: "web", isSkeinOnly: true },
  { name: "route", from: "outside", client: "http", service: "web", isSkeinOnly: true },
  { name: "vip", from: "task", client: "new", service: "web", isSkeinOnly: true },
  { name: "dnsrr", from: "task", client: "new", service: "rr" },
  { name: "dnsrr all", from: "task", client: "new", service: "rr", triesAllAddresses: true },
  { name: "solo", from: "task", client: "new", service: "solo" },
  { name: "solo open", from: "task", client: "persistent", service: "solo" },
  { name: "solo waiting", from: "task", client: "waiting", service: "solo" },
  { name: "solo port open", from: "outside", client: "persistent", service: "solo", isSkeinOnly: true },
  { name: "db", from: "task", client: "new", service: "db" },
  { name: "db open", from: "task", client: "persistent", service: "db" },
  { name: "write", from: "outside", client: "write" },
];

/** The argument of `probe.ts`, as JSON. */
export interface ProbeOptions {
  readonly paths: readonly Path[];
  readonly entryAddress: string;
  readonly apiSocket: string;
  readonly webhookAddress: string | undefined;
}

/** The result of one request. Times are in milliseconds since the epoch. */
export interface Sample {
  readonly path: string;
  readonly sentAt: number;
  readonly endedAt: number;
  readonly error?: string;
}

/** A status line or an alert. */
export interface Message {
  readonly at: number;
  readonly text: string;
}
