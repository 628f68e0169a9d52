import { spawnSync } from "node:child_process";
import { ApiError } from "../../../client/api/api.ts";
import { CliError } from "../../../client/error.ts";
import type { RollbackPlan } from "../../../model/api/rollback-plan.ts";
import type { SshAddress } from "../../ssh/address.ts";
import type { Host } from "../host.ts";
import type { MaintenanceContext } from "../members.ts";
import { createNodeApi } from "../node-api.ts";
import type { PackageSource } from "../package-source.ts";
import { scripts } from "../scripts.ts";
import type { Session } from "../session.ts";

/** A simulated server. Its node ID is its name. */
export interface FakeServer {
  readonly name: string;
  role: "manager" | "worker" | undefined;
  build: string;
  previous: string;
  bootId: number;
  /** skeind is down until this time. */
  downUntil: number;
  isLocked: boolean;
  isOff: boolean;
  availability: string;
  labels: Record<string, string>;
  addresses: readonly string[];
  /** These facts override the defaults. */
  facts: Record<string, string>;
  rollbackPlan?: RollbackPlan;
}

export function sourceOf(build: string, version = "0.4.0"): PackageSource {
  return async () => new Map([["amd64", { path: "skein.deb", version, architecture: "amd64", build, sha256: "" }]]);
}

/**
 * Simulates servers and their cluster by handling scripts and API requests. The simulated clock advances only when
 * `sleep` is called.
 */
export class FakeFleet {
  readonly servers: FakeServer[];
  /** The changes made so far, such as "install m1 new". */
  readonly events: string[] = [];
  readonly output: string[] = [];
  /** All arguments that were passed to any script. */
  readonly arguments: string[] = [];
  /** The network paths on which connections time out, each as "HOST ADDRESS". */
  readonly blocked = new Set<string>();
  lease: { ID: string; Version: { Index: number }; Spec: { Labels: Record<string, string> } } | undefined;
  swarmLabels: Record<string, string> | null = null;
  unlockKey = "";
  dataPathPort = 4789;
  /**
   * Overrides the response to a route such as "GET /services". If it returns undefined, the default response is used.
   */
  respond: (route: string) => unknown = () => undefined;
  hasLostQuorum = false;
  now = 0;
  /** Runs after each change. Throwing simulates an interrupted command. */
  onEvent: (event: string) => void = () => undefined;
  onSleep: () => void = () => undefined;
  readonly session: Session = {
    now: () => this.now,
    signal: new AbortController().signal,
    log: (line) => void this.output.push(line),
    sleep: async (ms) => {
      this.now += ms;
      this.onSleep();
    },
  };

  /**
   * Names that start with "m" are managers, and m1 is the leader. Names that start with "w" are workers. All other
   * servers do not have Skein installed.
   */
  constructor(names: string) {
    this.servers = names.split(" ").map((name, index) => {
      const role = name.startsWith("m") ? "manager" : name.startsWith("w") ? "worker" : undefined;
      const state = { previous: "", bootId: index * 100, downUntil: 0, isLocked: false, isOff: false, facts: {} };
      const labels = role === undefined ? {} : { "skein.ssh": name };
      const addresses = [`10.0.0.${index + 1}`];
      return {
        name,
        role,
        build: role === undefined ? "" : "old",
        availability: "active",
        labels,
        addresses,
        ...state,
      };
    });
  }

  server(name: string): FakeServer {
    const found = this.servers.find((server) => server.name === name);
    if (found === undefined) throw new CliError(`failed to connect over SSH to ${name}`);
    return found;
  }

  readonly createHost = (address: SshAddress): Host => ({
    address,
    name: address.host,
    disconnect: () => undefined,
    run: async (script, args = [], { stdin } = {}) => {
      const server = this.server(address.host);
      if (server.isOff) throw new CliError(`failed to connect over SSH to ${server.name}`);
      this.arguments.push(...args);
      if (script === scripts.request) return this.#respond(server, JSON.parse(String(stdin)));
      return script === scripts.runJob
        ? this.#run(server, String(stdin), args.slice(1))
        : this.#run(server, script, args);
    },
  });

  maintenance(via = "m1"): MaintenanceContext {
    const api = createNodeApi(this.createHost({ host: via }));
    return { session: this.session, api, createHost: this.createHost, isDryRun: false, timeoutMs: 120_000 };
  }

  #run(server: FakeServer, script: string, args: readonly string[]): string {
    const [first = ""] = args;
    if (script === scripts.inspect) return this.#inspect(server);
    if (script === scripts.readBootId) return `${server.bootId}\n`;
    if (script === scripts.probe) return this.#probe(server, args);
    if (script.startsWith(scripts.beforeUserCommand)) {
      this.#record(`run ${server.name}`);
      // The real shell runs the user's command, so that the tests cover its quoting.
      const { status, stdout } = spawnSync("sh", ["-c", `sh -ec ${script.slice(scripts.beforeUserCommand.length)}`]);
      if (status !== 0) throw new CliError(`${server.name}: ${stdout}`);
      return stdout.toString();
    }
    if (script === scripts.upload) this.#record(`upload ${server.name}`);
    if (script === scripts.backUp) this.#record("backup");
    if (script === scripts.recordPrevious && server.build !== first) server.previous = server.build;
    if (script === scripts.install && first !== "-" && first !== server.build) {
      server.build = first;
      this.#restart(server, `install ${server.name} ${first}`);
    }
    if (script === scripts.recordRollback) server.facts["rollbackManagers"] = args.join(" ");
    if (script === scripts.stopForRollback) {
      server.downUntil = Number.POSITIVE_INFINITY;
      server.facts["rollbackStep"] = first;
      this.#record(`stop ${server.name}`);
    }
    if (script === scripts.startDaemons && server.facts["rollbackStep"]) {
      server.downUntil = 0;
      server.facts["rollbackStep"] = "";
    }
    if (script === scripts.rollBackManager) {
      const step = server.facts["rollbackStep"];
      Object.assign(server, { build: first, facts: { rollbackManagers: server.facts["rollbackManagers"] ?? "" } });
      this.#restart(server, `${step} ${server.name}`);
    }
    if (script === scripts.reboot) {
      server.bootId += 1;
      this.#restart(server, `reboot ${server.name}`);
    }
    return "";
  }

  #restart(server: FakeServer, event: string): void {
    server.downUntil = server.build === "broken" ? Number.POSITIVE_INFINITY : this.now + 5_000;
    server.isLocked = this.unlockKey !== "" && server.role === "manager";
    this.hasLostQuorum ||= server.role !== undefined && !this.#hasQuorum();
    this.#record(event);
  }

  #record(event: string): void {
    this.events.push(event);
    this.onEvent(event);
  }

  #isUp(server: FakeServer): boolean {
    return !server.isOff && !server.isLocked && server.downUntil <= this.now;
  }

  #isNonVoter({ labels }: FakeServer): boolean {
    return labels["skein.voter"] === "false" && this.servers.filter(({ role }) => role === "manager").length === 2;
  }

  #hasQuorum(): boolean {
    const managers = this.servers.filter((server) => server.role === "manager" && !this.#isNonVoter(server));
    return managers.filter((server) => this.#isUp(server)).length * 2 > managers.length;
  }

  #inspect({ name, role, build, previous, bootId, addresses, facts }: FakeServer): string {
    const system = {
      system: "Linux",
      kernel: "6.1.0",
      architecture: "amd64",
      systemd: "yes",
      freeKb: 9e6,
      user: "root",
    };
    const skein = { build, previous, version: build && "0.4.0", nodeId: role === undefined ? "" : name };
    const all = { hostname: name, bootId, engine: "20.10.24", time: Date.now() / 1_000, ...system, ...skein, ...facts };
    const lines = Object.entries(all).map(([key, value]) => `${key}=${value}`);
    return [...lines, ...addresses.map((address, index) => `address=eth${index} ${address}/24`)].join("\n");
  }

  #probe(from: FakeServer, args: readonly string[]): string {
    const targets = args.filter((_, index) => index % 2 === 0);
    const lines = targets.map((address) => {
      const to = this.servers.find(({ addresses }) => addresses.includes(address));
      const result = this.blocked.has(`${from.name} ${address}`) ? "blocked" : to?.role ? "open" : "refused";
      const source = from.addresses.find((own) => own.slice(0, 3) === address.slice(0, 3)) ?? from.addresses[0];
      return `${address} 2377 ${result} ${source}`;
    });
    return lines.join("\n");
  }

  #respond(server: FakeServer, request: { method: string; path: string; body?: string }): string {
    if (server.downUntil > this.now || server.build === "") throw new CliError(`${server.name}: no response`);
    try {
      const route = `${request.method} ${request.path.split("?")[0]}`;
      const body = JSON.parse(request.body ?? "{}");
      return `200\n${JSON.stringify(this.#serveLocally(server, route, body) ?? this.#serveCluster(server, route, body))}`;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return `${error.status}\n${JSON.stringify({ message: error.reason })}`;
    }
  }

  #serveLocally(server: FakeServer, route: string, body: RequestBody): object | undefined {
    const { name, role } = server;
    if (route === "GET /skein/v1/status") {
      const State = server.isLocked ? "locked" : role === undefined ? "inactive" : "active";
      const Node = { State, Role: role ?? null, NodeID: role === undefined ? "" : name };
      return { Node, ...(role === "manager" && (this.#hasQuorum() ? { Cluster: {} } : { ClusterError: "no leader" })) };
    }
    if (route === "POST /skein/v1/rebuild") {
      server.role = "manager";
      this.#record(`rebuild ${name}`);
      return { BackupCreatedAt: "", Services: 0 };
    }
    if (route === "GET /skein/v1/upgrade/rollback") return server.rollbackPlan;
    if (route === "POST /swarm/unlock") server.isLocked = body.UnlockKey !== this.unlockKey;
    else if (route === "POST /swarm/leave") this.#record(`leave ${name}`);
    else if (route === "POST /swarm/init" || route === "POST /swarm/join") {
      server.role = body.JoinToken === "SWMTKN-worker" ? "worker" : "manager";
      if (body.NoVote === true) server.labels = { "skein.voter": "false" };
      this.swarmLabels = body.Spec?.Labels ?? this.swarmLabels;
      this.#record(`${route.slice(-4)} ${name} ${server.role} ${body.AdvertiseAddr}`);
    } else return undefined;
    return {};
  }

  #serveCluster(server: FakeServer, route: string, body: RequestBody): unknown {
    if (server.role !== "manager" || server.isLocked || !this.#hasQuorum()) throw new ApiError(503, "no leader");
    const override = this.respond(route);
    if (override !== undefined) return override;
    const [, name = ""] = /^\w+ \/nodes\/(\w+)/.exec(route) ?? [];
    if (name !== "") return this.#serveNode(this.server(name), route, body);
    if (route.startsWith("POST /swarm/update")) this.swarmLabels = body.Labels ?? null;
    if (route.includes(" /configs/")) return this.#serveLease(route, body);
    const responses: Readonly<Record<string, unknown>> = {
      "GET /nodes": this.servers.filter(({ role }) => role !== undefined).map((node) => this.#toNode(node)),
      "GET /swarm": {
        JoinTokens: { Worker: "SWMTKN-worker", Manager: "SWMTKN-manager" },
        Spec: { Labels: this.swarmLabels },
        Version: { Index: 1 },
        DataPathPort: this.dataPathPort,
      },
      "GET /swarm/unlockkey": { UnlockKey: this.unlockKey },
      "POST /skein/v1/doctor": { Findings: [] },
    };
    return responses[route] ?? (route.endsWith("/outage") ? { Services: [] } : []);
  }

  #serveNode(node: FakeServer, route: string, { Labels = {}, Availability = "", Role }: RequestBody): unknown {
    if (route.startsWith("GET")) return this.#toNode(node);
    const before = { ...node };
    if (route.startsWith("DELETE")) node.role = undefined;
    else Object.assign(node, { labels: Labels, availability: Availability, role: Role });
    this.hasLostQuorum ||= !this.#hasQuorum();
    if (node.availability !== before.availability) this.#record(`${Availability} ${node.name}`);
    if (node.role !== before.role) this.#record(`${node.role ?? "delete"} ${node.name}`);
    return {};
  }

  #serveLease(route: string, { Labels = {} }: RequestBody): unknown {
    if (route.startsWith("GET") && this.lease === undefined) throw new ApiError(404, "not found");
    if (route.endsWith("create") && this.lease !== undefined) throw new ApiError(409, "exists");
    if (route.startsWith("DELETE")) this.lease = undefined;
    if (route.startsWith("POST"))
      this.lease = { ID: "lease", Version: { Index: (this.lease?.Version.Index ?? 0) + 1 }, Spec: { Labels } };
    return this.lease ?? {};
  }

  #toNode(server: FakeServer): object {
    const { name, role, labels, availability, addresses, facts } = server;
    const Reachability = this.#isUp(server) ? "reachable" : "unreachable";
    const ManagerStatus = {
      Reachability,
      Addr: `${addresses[0]}:2377`,
      ...(name === "m1" && { Leader: true }),
      ...(this.#isNonVoter(server) && { NonVoter: true }),
    };
    return {
      ID: name,
      Version: { Index: 1 },
      Spec: { Labels: labels, Role: role, Availability: availability },
      Description: {
        Hostname: name,
        Engine: { Labels: { "skein.version": (facts["version"] ?? "0.4.0").replace("~", "-") } },
      },
      Status: { State: this.#isUp(server) ? "ready" : "down", Addr: addresses[0] },
      ...(role === "manager" && { ManagerStatus }),
    };
  }
}

interface RequestBody {
  readonly NoVote?: boolean;
  readonly Labels?: Record<string, string>;
  readonly Spec?: { readonly Labels: Record<string, string> | null };
  readonly Availability?: string;
  readonly Role?: string;
  readonly UnlockKey?: string;
  readonly JoinToken?: string;
  readonly AdvertiseAddr?: string;
}

/** Runs `command`, and interrupts it as soon as it has made `count` changes. Returns whether it was interrupted. */
export async function interruptAfter(
  fleet: FakeFleet,
  count: number,
  command: () => Promise<unknown>,
): Promise<boolean> {
  const interruption = new Error("interrupted");
  fleet.onEvent = () => {
    if (fleet.events.length >= count) throw interruption;
  };
  try {
    await command();
    return false;
  } catch (error) {
    if (error !== interruption) throw error;
    return true;
  } finally {
    fleet.onEvent = () => undefined;
  }
}
