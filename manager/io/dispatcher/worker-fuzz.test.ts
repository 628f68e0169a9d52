import { EventEmitter } from "node:events";
import { afterEach, expect, test } from "vitest";
import { realRandom } from "../../../base/io/real.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { taskStates } from "../../../model/task/task.ts";
import { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { joinCommand } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";
import { Leader } from "../leader/leader.ts";
import { Store } from "../store.ts";

/*
 * Fuzz test: one worker sends random messages in random order. The leader must keep running, and only that worker's
 * rows may change. Set `SEED=n` to repeat a run, and `MESSAGES=1000000` to extend it.
 */

const seed = Number(process.env["SEED"] ?? 1);
const messages = Number(process.env["MESSAGES"] ?? soakSize({ sample: 4_000, full: 20_000 }));
const honest = ["m1", "w1", "w2"];
const { signal } = new AbortController();

/** The part of a gRPC stream that a session uses. */
class FakeStream extends EventEmitter {
  isOpen = true;
  constructor() {
    super();
    this.on("error", () => {
      this.isOpen = false;
    });
  }
  write(_message: unknown, done?: () => void): boolean {
    done?.();
    return true;
  }
  end = () => undefined;
  getPeer = () => "192.0.2.1:1";
}

/** A leader without a network or a quorum. Its proposals commit immediately. */
class TestLeader {
  readonly store = new Store();
  /** Rejects if an error occurs that would terminate a real leader process. */
  readonly ended = Promise.withResolvers<never>();
  readonly mistakes: string[] = [];
  now = 1_800_000_000_000;
  readonly #lines = new Map<string, FakeStream>();
  #index = 0;

  readonly leading = new Leader({
    address: "127.0.0.1:2377",
    features: managerFeatures,
    self: asId("m1"),
    store: this.store,
    raft: {
      status: () => ({
        id: 1,
        term: 1,
        role: "leader",
        leaderId: 1,
        members: [{ id: 1, address: "m1", learner: false }],
      }),
      readIndex: async () => this.#index,
      propose: async (data: Uint8Array) => {
        this.#index += 1;
        this.store.apply([{ index: this.#index, term: 1, data }]);
        return this.#index;
      },
    } as never,
    leaderlessMs: 0,
    clock: { now: () => this.now, monotonic: () => this.now },
    random: realRandom,
    log: (message, _, level) => {
      if (level === "error") this.mistakes.push(message);
    },
    engineOf: () => {
      throw new Error("this test has no engine");
    },
    onFatal: (error) => this.ended.reject(error),
  });

  send(node: string, message: object): void {
    const known = this.#lines.get(node);
    const line = known?.isOpen ? known : new FakeStream();
    if (line !== known) {
      this.#lines.set(node, line);
      this.leading.sessions.open(asId(node), line as never);
    }
    line.emit("data", message);
  }

  /** Resolves when all sent messages have been applied to the cluster state. */
  async waitUntilApplied(): Promise<void> {
    const recordHeartbeat = this.leading.loop.observe({ kind: "reports", nodeId: asId("m1"), reports: [] });
    await Promise.race([recordHeartbeat, this.ended.promise]);
  }
}

const bytes = (value: unknown): Buffer => Buffer.from(JSON.stringify(value) ?? "");

function description(hostname: string) {
  return {
    hostname,
    architecture: "x86_64",
    os: "linux",
    nanoCpus: 2e9,
    memoryBytes: 2e9,
    engineVersion: "20.10",
    ...{
      engineLabels: { disk: "ssd", "skein.version": "0.4.0" },
      plugins: [{ type: "Volume", name: "local" }],
      listening: [22],
      networks: ["10.9.0.0/24"],
    },
    genericResources: [{ DiscreteResourceSpec: { Kind: "SSD", Value: 3 } }],
  };
}

/** Generates a worker's messages, with random values in every field. */
class MessageFuzzer {
  readonly #random: Random;
  readonly #tasks: () => readonly string[];

  constructor(random: Random, tasks: () => readonly string[]) {
    this.#random = random;
    this.#tasks = tasks;
  }

  message(): object {
    const kinds = [
      () => ({
        hello: {
          description: this.#json(description("w9")),
          dataPathAddress: this.#address(),
          shelves: this.#buckets(),
        },
      }),
      () => ({ describe: { description: this.#json(description("w9")) } }),
      () => ({
        reports: {
          reports: Array.from({ length: this.#random.below(4) }, () => this.#report()),
          sequence: this.#number(),
        },
      }),
      () => ({ reports: { reports: [this.#report()], sequence: 1 } }),
      () => ({ unable: { reason: this.#text() } }),
      () => ({ restarting: {} }),
      () => ({ heartbeat: {} }),
      () => ({}),
    ];
    return this.#random.pick(kinds)?.() ?? {};
  }

  #report(): Buffer {
    const state = this.#random.pick([...Object.keys(taskStates), "running", "running", "failed"]);
    const taskId = this.#random.pick([...this.#tasks(), "nobody's"]);
    return this.#json({ taskId, state, timestamp: 1, message: "m", exitCode: 0, hostPorts: [], error: this.#text() });
  }

  /** Most fields are valid, because a message that is rejected immediately exercises little code. */
  #json(value: object): Buffer {
    if (this.#random.chance(0.02)) return Buffer.from(this.#text());
    return bytes(this.#random.chance(0.5) ? value : this.#corrupt(value));
  }

  #corrupt(value: unknown): unknown {
    if (typeof value !== "object" || value === null || this.#random.chance(0.2)) return this.#randomValue();
    const key = this.#random.pick(Object.keys(value));
    if (key === undefined) return this.#randomValue();
    const copy = Array.isArray(value) ? [...value] : { ...value };
    if (this.#random.chance(0.1)) delete copy[key];
    else copy[key] = this.#corrupt(copy[key]);
    return copy;
  }

  #randomValue(): unknown {
    return this.#random.pick([
      null,
      true,
      this.#number(),
      this.#text(),
      [],
      {},
      [this.#number()],
      [this.#text()],
      { a: this.#text() },
    ]);
  }

  #number(): number {
    return this.#random.pick([0, -1, 5, 0.5, 2 ** 31, 2 ** 53, 1e308, Number.NaN, Number.POSITIVE_INFINITY]) ?? 0;
  }

  #text(): string {
    return (
      this.#random.pick(["", "x", "w1", "10.0.0.0/8", "\n\u001b[2J", "__proto__", "constructor", "9".repeat(5_000)]) ??
      ""
    );
  }

  #address(): string {
    return this.#random.pick(["", "192.0.2.9", "192.0.2.9", "192.0.2.9\nadd rule", "10.0.0.1/8"]) ?? "";
  }

  #buckets(): object[] {
    return Array.from({ length: this.#random.below(3) }, () => ({ name: this.#text(), digest: this.#text() }));
  }
}

let leader: TestLeader;
afterEach(() => leader.leading.stop(new Error("the test is over")));

async function swarm(): Promise<void> {
  leader = new TestLeader();
  const { leading } = leader;
  leading.start();
  const founder = { ...joinCommand("m1", "manager"), manager: { raftId: 1, address: "m1" } };
  const tokens = { worker: "", manager: "" };
  const pools = { defaultAddressPool: ["10.0.0.0/8"], subnetSize: 24, dataPathPort: 4789 };
  const cluster = { clusterId: asId<"cluster">("c1"), spec: defaultSwarmSpec, rootCa: { certificate: "", key: "" } };
  await leading.submit({ kind: "seedCluster", ...cluster, joinTokens: tokens, ...pools, node: founder }, signal);
  for (const name of ["w1", "w2", "w9"]) await leading.submit(joinCommand(name, "worker"), signal);
  for (const name of [...honest, "w9"]) {
    leader.send(name, { hello: { description: bytes(description(name)), dataPathAddress: "192.0.2.1" } });
  }
  await leader.waitUntilApplied();
  for (const [name, ...args] of [
    ["web", "replicas=4", "constraint=node.id!=w9", "port=8080:80"],
    ["pinned", "replicas=3", "constraint=node.id==w9"],
  ]) {
    await leading.submit({ kind: "createService", spec: serviceSpec(name, args) }, signal);
  }
  for (const { id, nodeId } of leader.store.state.tasks()) {
    leader.send(nodeId ?? "", { reports: { reports: [bytes({ taskId: id, state: "running", message: "started" })] } });
  }
  await leader.waitUntilApplied();
}

/** Returns all stored objects, except the objects that belong to w9 or to the service that runs only on w9. */
function otherRows(): readonly string[] {
  const { state } = leader.store;
  const nodes = [...state.nodes()].filter(({ id }) => id !== "w9");
  const services = [...state.services()].filter(({ spec }) => spec.Name !== "pinned");
  const tasks = [...state.tasks()].filter(({ serviceName }) => serviceName !== "pinned");
  return [state.cluster(), ...nodes, ...services, ...tasks, ...state.networks()].map((row) => JSON.stringify(row));
}

test(`tolerates ${messages} random messages from a worker (SEED=${seed})`, async () => {
  await swarm();
  const before = otherRows();
  const tasks = () => [...leader.store.state.tasks()].map(({ id }) => id);
  const fuzzer = new MessageFuzzer(new Random(seed), tasks);
  const perCycle = 50;
  for (let logged = 0; logged < messages; logged += perCycle) {
    for (let count = 0; count < perCycle; count += 1) leader.send("w9", fuzzer.message());
    leader.now += 200;
    for (const name of honest) leader.send(name, { heartbeat: {} });
    await leader.waitUntilApplied();
  }
  expect(leader.mistakes).toEqual([]);
  expect(otherRows()).toEqual(before);
  // The worker's messages must not have affected other nodes.
  const { leading } = leader;
  const spec = serviceSpec("next", ["constraint=node.hostname==w1", "port=9090:90", "generic=SSD:1"]);
  await leading.submit({ kind: "createService", spec }, signal);
  await leading.submit({ kind: "createNetwork", spec: networkSpec("next", []) }, signal);
  const next = [...leader.store.state.tasks()].filter(({ serviceName }) => serviceName === "next");
  expect(next.map(({ nodeId }) => nodeId)).toEqual(["w1"]);
}, 600_000);
