import { CliError } from "../../../client/error.ts";
import type { ServiceSpec, TaskSpec } from "../../../model/service/spec.ts";
import { throwIfProblems } from "../../machine/checks.ts";
import type { Host } from "../../machine/host.ts";
import type { NodeApi } from "../../machine/node-api.ts";
import { getCliMessage } from "../../machine/session.ts";
import { describeLostNodes } from "../nodes.ts";
import { createPlan } from "../plan.ts";
import { checkFinish } from "../preflight.ts";
import { scripts } from "../scripts.ts";
import { toStoppedSkeinSpec, translateSpec } from "../specs.ts";
import { reportResult } from "../start-services.ts";
import type { TakeoverState } from "../state.ts";
import { moveToSkein, readSwarmSnapshot, returnToSwarm, saveSwarmState } from "../steps.ts";
import type { Member, Takeover } from "../takeover.ts";
import { FakeCluster } from "./fake-cluster.ts";

export function createSpec(
  Name: string,
  replicas: number | "global",
  task: Partial<TaskSpec> = {},
  volume?: string,
): ServiceSpec {
  const Mounts = volume === undefined ? [] : [{ Type: "volume", Source: volume, Target: "/data" } as const];
  return {
    Name,
    Labels: {},
    Mode: replicas === "global" ? { Global: {} } : { Replicated: { Replicas: replicas } },
    TaskTemplate: { ContainerSpec: { Image: Name, Mounts }, ForceUpdate: 0, Runtime: "container", ...task },
  };
}

/** A Swarm and a Skein cluster on the hosts m1, w1 and w2, with a simulated clock. */
export class FakeTakeover {
  readonly clusters = { Swarm: new FakeCluster(), Skein: new FakeCluster() };
  /** Called before each request that changes something. */
  onWrite: () => void = () => undefined;
  /** Called with each line of output. */
  onLog: (line: string) => void = () => undefined;
  /** Returns the error with which a task fails. */
  findFailure: (spec: ServiceSpec, hostname: string) => string | undefined = () => undefined;
  /** Called after every second. */
  onTick: () => void = () => undefined;
  isGossipPortClosed = false;
  timeoutMs = 30_000;
  monitorMs = 5_000;
  now = 0;
  #state: TakeoverState = { phase: "swarm", nodes: {}, services: [], ids: {} };

  constructor() {
    for (const name of ["m1", "w1", "w2"]) {
      this.clusters.Swarm.addNode(name, name, "active");
      this.clusters.Skein.addNode(`skein${name}`, name, "pause");
    }
  }

  /** Creates a service in Swarm, with one replica on each of the hosts. */
  deploy(spec: ServiceSpec, hosts: readonly string[] = []): void {
    const { Swarm } = this.clusters;
    Swarm.handle("POST", "/services/create", spec);
    for (const [index] of hosts.entries()) {
      const Constraints = ["m1", "w1", "w2"]
        .filter((id) => !hosts.slice(0, index + 1).includes(id))
        .map((id) => `node.id!=${id}`);
      const TaskTemplate = { ...spec.TaskTemplate, Placement: { Constraints } };
      Swarm.update(spec.Name, () => ({ ...spec, TaskTemplate, Mode: { Replicated: { Replicas: index + 1 } } }));
      this.wait(2);
    }
    Swarm.update(spec.Name, () => spec);
    this.wait(2);
  }

  wait(seconds: number): void {
    for (let count = 0; count < seconds; count += 1) {
      this.now += 1_000;
      for (const cluster of Object.values(this.clusters)) cluster.tick(this.findFailure);
      this.onTick();
    }
  }

  setPower(hostname: string, State: "ready" | "down"): void {
    for (const { nodes } of Object.values(this.clusters))
      for (const node of nodes) if (node.Description.Hostname === hostname) node.Status.State = State;
  }

  removeFromSwarm(hostname: string): void {
    const { Swarm } = this.clusters;
    Swarm.nodes = Swarm.nodes.filter(({ Description }) => Description.Hostname !== hostname);
  }

  /** Lists the running containers as "ORCHESTRATOR SERVICE HOST". */
  listContainers(): readonly string[] {
    return Object.entries(this.clusters)
      .flatMap(([name, cluster]) =>
        cluster.listRunning().map(({ Spec, hostname }) => `${name} ${Spec.Name} ${hostname}`),
      )
      .sort();
  }

  /** Runs a command, and returns its output. The last line of a failed command is "failed". */
  async run(command: "start" | "back"): Promise<string> {
    const lines: string[] = [];
    const takeover = this.#connect((line) => {
      lines.push(line);
      this.onLog(line);
    });
    try {
      const [lostNode] = describeLostNodes(await takeover.swarm.get("/nodes"));
      if (lostNode !== undefined) throw new CliError(lostNode);
      if (command === "back" && this.#state.phase !== "swarm") await returnToSwarm(takeover);
      if (command === "start" && this.#state.phase !== "skein")
        await moveToSkein(takeover, async () => [{ title: "Importing", run: () => this.#import(takeover) }]);
      await reportResult(takeover, command === "start" ? "Skein" : "Swarm");
    } catch (error) {
      lines.push(getCliMessage(error), "failed");
    }
    return lines.join("\n");
  }

  /** Returns the warnings that `finish` prints. */
  async checkFinish(): Promise<readonly string[]> {
    const lines: string[] = [];
    await checkFinish(this.#connect((line) => lines.push(line)));
    return lines;
  }

  async #import(takeover: Takeover): Promise<void> {
    const { members, skein } = takeover;
    const plan = createPlan(await readSwarmSnapshot(takeover), { discardsAnonymousVolumes: false });
    throwIfProblems(plan.problems);
    for (const warning of plan.warnings) takeover.session.log(`Plan: ${warning}`);
    const ids = {
      ...this.#state.ids,
      ...Object.fromEntries(members.map(({ id, hostname }) => [id, `skein${hostname}`])),
    };
    await takeover.save({ ids, nodes: Object.fromEntries(members.map(({ id }) => [id, { ssh: id, isActive: true }])) });
    for (const { spec } of plan.services) {
      this.clusters.Skein.remove(spec.Name);
      await skein.post("/services/create", toStoppedSkeinSpec(translateSpec(spec, ids), []));
    }
    await saveSwarmState(takeover, plan, false);
  }

  #connect(log: (line: string) => void): Takeover {
    const members = this.clusters.Swarm.nodes.map(({ ID: id, Description: { Hostname: hostname } }): Member => {
      const host: Host = {
        address: { host: hostname },
        name: hostname,
        run: async (script) => (script === scripts.checkGossipPort && this.isGossipPortClosed ? "closed\n" : ""),
        disconnect: () => undefined,
      };
      const engine = this.#createApi(() => this.#inspectEngine(hostname));
      return { id, hostname, address: hostname, isManager: id === "m1", host, engine };
    });
    const getState = (): TakeoverState => this.#state;
    return {
      session: {
        now: () => this.now,
        signal: new AbortController().signal,
        log,
        sleep: async (ms) => this.wait(ms / 1_000),
      },
      members,
      manager: members[0] as Member,
      swarm: this.#createApi((...request) => this.clusters.Swarm.handle(...request)),
      skein: this.#createApi((...request) => this.clusters.Skein.handle(...request)),
      timeoutMs: this.timeoutMs,
      monitorMs: this.monitorMs,
      get state() {
        return getState();
      },
      save: async (change) => {
        this.onWrite();
        this.#state = { ...this.#state, ...change };
      },
      confirmLock: async () => undefined,
    };
  }

  #inspectEngine(hostname: string): unknown {
    if (
      this.clusters.Skein.nodes.some((node) => node.Description.Hostname === hostname && node.Status.State === "down")
    )
      throw new CliError(`failed to connect over SSH to ${hostname}`);
    return this.listContainers().flatMap((line) => {
      const [orchestrator, name, host] = line.split(" ");
      const Labels = {
        "com.docker.swarm.service.name": name,
        ...(orchestrator === "Skein" && { "skein.managed": "" }),
      };
      return host === hostname ? [{ Names: [], Labels, Mounts: [] }] : [];
    });
  }

  #createApi(handle: FakeCluster["handle"]): NodeApi {
    const send = async (method: string, path: string, body?: unknown) => {
      if (method !== "GET") this.onWrite();
      return JSON.parse(JSON.stringify(handle(method, path, body)));
    };
    return {
      get: (path) => send("GET", path),
      post: (path, body) => send("POST", path, body),
      delete: (path) => send("DELETE", path),
    };
  }
}
