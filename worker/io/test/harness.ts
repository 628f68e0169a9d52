import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import type { Clock, Random } from "../../../base/clock.ts";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { asId } from "../../../model/shared/id.ts";
import type { DataPlane } from "../../data-plane.ts";
import { toNodeDescription } from "../../engine/description.ts";
import type { Engine } from "../../engine/engine.ts";
import type { OpenPortLister } from "../executor/listening.ts";
import type { Prober } from "../executor/probe.ts";
import { createWorker, type Worker } from "../worker.ts";
import { FakeLeader } from "./fake-leader.ts";

const timeoutMs = 60_000;

/** A test harness for a worker: its directories, an engine, a data plane and a leader. */
export class WorkerHarness {
  readonly stateDir: string;
  readonly socket = "/run/skein/skein.sock";
  /** A directory on a tmpfs. */
  readonly secretsDir: string;
  readonly leader: FakeLeader;
  readonly clock = new AdjustableClock();
  /** The warnings that the worker has logged. */
  readonly warnings: string[] = [];
  /** A directory that replaces /proc, because the fake engine's containers have no real processes. */
  processes: string | undefined;
  openPorts: OpenPortLister | undefined;
  probe: Prober = () => Promise.reject(new Error("the test has set no prober"));
  readonly #engine: Engine;
  readonly #dataplane: DataPlane;
  readonly #workers: Worker[] = [];
  readonly #leaders: FakeLeader[] = [];

  static async open(engine: Engine, dataplane: DataPlane): Promise<WorkerHarness> {
    const stateDir = await mkdtemp(join(tmpdir(), "skein-worker-"));
    const secretsDir = await mkdtemp("/dev/shm/skein-worker-");
    return new WorkerHarness({ stateDir, secretsDir, leader: await new FakeLeader().start(), engine, dataplane });
  }

  private constructor(parts: {
    readonly stateDir: string;
    readonly secretsDir: string;
    readonly leader: FakeLeader;
    readonly engine: Engine;
    readonly dataplane: DataPlane;
  }) {
    this.stateDir = parts.stateDir;
    this.secretsDir = parts.secretsDir;
    this.leader = parts.leader;
    this.#leaders.push(parts.leader);
    this.#engine = parts.engine;
    this.#dataplane = parts.dataplane;
  }

  /** The worker's state file. */
  get stateFile(): string {
    return join(this.stateDir, "worker.json");
  }

  /** The file that holds the state. */
  get journal(): string {
    return join(this.stateDir, "worker.journal");
  }

  /** Starts another manager on the given port, or on any free port. */
  async startLeader(port = 0): Promise<FakeLeader> {
    const leader = await new FakeLeader().start(port);
    this.#leaders.push(leader);
    return leader;
  }

  /** Starts the worker, or restarts it after a stop. */
  async start(
    managers: readonly string[] = [this.leader.address],
    random: Random = realRandom,
    leader?: string,
  ): Promise<Worker> {
    const worker = await createWorker({
      nodeId: asId<"node">("node1"),
      stateDir: this.stateDir,
      imageStoreDirectory: join(this.stateDir, "images"),
      logArchiveDirectory: join(this.stateDir, "task-logs"),
      engine: this.#engine,
      dataplane: this.#dataplane,
      probe: (request) => this.probe(request),
      dataPathAddress: "127.0.0.1",
      engineSocket: join(this.stateDir, "engine.sock"),
      socket: this.socket,
      directories: { secrets: this.secretsDir, configs: this.stateDir },
      ...(this.processes !== undefined && { processes: this.processes }),
      ...(this.openPorts !== undefined && { openPorts: this.openPorts }),
      clock: this.clock,
      random,
      log: (level, text, details) => {
        if (level === "warn") this.warnings.push(`${text}: ${details?.["reason"]}`);
      },
      managers: () => managers,
      leader,
      credentials: () => grpc.credentials.createInsecure(),
      describe: async () => toNodeDescription(await this.#engine.info(), "alpha"),
      onFatal: (error) => {
        throw error;
      },
    });
    this.#workers.push(worker);
    return worker;
  }

  /** Waits until the task's latest report has the given state. */
  untilState(task: string, state: string, leader = this.leader): Promise<void> {
    return until(`${task} ${state}`, () => leader.lastOf(task)?.state === state);
  }

  async close(): Promise<void> {
    for (const worker of this.#workers) await worker.stop();
    for (const leader of this.#leaders) leader.stop();
    for (const directory of [this.stateDir, this.secretsDir]) await rm(directory, { recursive: true });
  }
}

/** The real clock, with offsets that a test can change. */
class AdjustableClock implements Clock {
  /** Simulated elapsed time. It is added to both the wall clock and the monotonic clock. */
  passedMs = 0;
  /** A simulated change to the wall clock. */
  setByMs = 0;

  now(): number {
    return realClock.now() + this.passedMs + this.setByMs;
  }

  monotonic(): number {
    return realClock.monotonic() + this.passedMs;
  }
}

/** Waits until the condition holds. On timeout, throws an error that includes the description. */
export async function until(description: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  while (!(await condition())) {
    if (Date.now() > deadline) throw new Error(`timed out waiting for: ${description}`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
