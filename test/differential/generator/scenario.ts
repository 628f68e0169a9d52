import { Random } from "../../../raft/test/random.ts";

export type Role = "manager" | "worker";

/** One shell command, which runs with the DOCKER_HOST of a node. */
export interface Step {
  readonly node: Role;
  readonly line: string;
  /** An equivalent command to run on Docker Swarm, if a bug in Swarm breaks `line`. */
  readonly swarmLine?: string;
  /** True if the command is read-only, so its standard output is also compared. */
  readonly isQuery?: boolean;
}

/** Returns the next step, or undefined if the operation does not apply to the objects that exist. */
export type Operation = (scenario: Scenario) => Step | undefined;

export interface NetworkModel {
  readonly name: string;
  readonly isAttachable: boolean;
  /** The first three octets of a fixed subnet. */
  readonly subnet?: string;
}

export interface ServiceModel {
  readonly name: string;
  readonly kind: "replicated" | "global" | "job" | "failing" | "unschedulable";
  node: Role;
  replicas: number;
  networks: readonly string[];
  port: number | undefined;
  /**
   * Whether the service uses start-first updates. Such a service gets no host-mode port, because Swarm's update would
   * wait forever for the old task to release the port.
   */
  isStartFirst?: boolean;
  /** The service's state before the latest update. Set only if a rollback to that state is a valid next command. */
  previous?: Pick<ServiceModel, "node" | "replicas" | "networks" | "port"> | undefined;
}

export interface ContainerModel {
  name: string;
  readonly node: Role;
  readonly isAutoRemoved: boolean;
  isRunning: boolean;
  networks: readonly string[];
}

export interface StackModel {
  readonly name: string;
  readonly subnet: string | undefined;
  readonly port: number;
  readonly sharedNetwork: string | undefined;
  readonly node: Role;
  version: number;
}

/**
 * The shell variables that the commands use. `$SERVER` is a server that responds with its hostname on port 8080, and
 * logs to stdout and stderr.
 */
export const variables = {
  SERVER:
    'trap "exit 0" TERM; hostname >/tmp/index.html; httpd -p 8080 -h /tmp; echo "warning of $0" >&2; echo "ready $VERSION"; sleep 100000 & wait',
} as const;

const portsPerSeed = 20;
const firstFixedHost = 150;

/**
 * The generator's model of the objects that a command sequence has created. The model is used only to choose commands.
 * The expected results come from Docker Swarm. Names, ports and subnets depend on the seed, so that several sequences
 * can share a cluster without conflicts.
 */
export class Scenario {
  readonly prefix: string;
  networks: NetworkModel[] = [];
  services: ServiceModel[] = [];
  containers: ContainerModel[] = [];
  stack: StackModel | undefined;
  /** Every DNS name that the sequence has used, including the names of removed objects. */
  readonly dnsNames = new Set<string>();
  readonly ports: number[] = [];
  /** The names of the services whose replica count has changed. */
  readonly scaledServices = new Set<string>();
  readonly #seed: number;
  readonly #random: Random;
  #counter = 0;

  constructor(seed: number) {
    this.#seed = seed;
    this.#random = new Random(seed);
    this.prefix = `s${seed}-`;
  }

  chance(probability: number): boolean {
    return this.#random.chance(probability);
  }

  pick<Item>(items: readonly Item[]): Item | undefined {
    return this.#random.pick(items);
  }

  oneOf<Item>(first: Item, ...rest: readonly Item[]): Item {
    return this.pick([first, ...rest]) ?? first;
  }

  /** Returns a random subset of the items. Each item is included with the given probability. */
  sample<Item>(items: readonly Item[], probability: number): Item[] {
    return items.filter(() => this.chance(probability));
  }

  role(): Role {
    return this.oneOf<Role>("manager", "worker");
  }

  /** Returns a number that this sequence has not used yet. */
  unique(): number {
    this.#counter += 1;
    return this.#counter;
  }

  newName(kind: string): string {
    return `${this.prefix}${kind}${this.unique()}`;
  }

  /** Registers a name for DNS queries, and returns it. */
  dnsName(name: string): string {
    this.dnsNames.add(name);
    return name;
  }

  /** Returns an unused port below the ephemeral range. */
  newPort(): number {
    if (this.ports.length === portsPerSeed) throw new Error(`seed ${this.#seed} needs more than ${portsPerSeed} ports`);
    const port = 10_000 + (this.#seed % 1_000) * portsPerSeed + this.ports.length;
    this.ports.push(port);
    return port;
  }

  /** Returns an unused address in the subnet. The address is outside the range that automatic allocation will use. */
  newAddress(subnet: string): string {
    return `${subnet}.${firstFixedHost + this.unique()}`;
  }

  /** Returns the first three octets of an unused /24. */
  newSubnet(): string {
    return `10.${100 + (this.unique() % 100)}.${this.#seed % 256}`;
  }
}

/** Whether the address came from `newAddress`. Such an address must be the same in both clusters. */
export function isFixedAddress(address: string): boolean {
  return /^10\.1\d\d\./.test(address) && Number(address.split(".")[3]) > firstFixedHost;
}

/** Joins a command's arguments, omitting those that are false or undefined. */
export function command(...parts: readonly (string | false | undefined)[]): string {
  return parts.filter((part) => typeof part === "string").join(" ");
}
