import { request } from "node:http";
import { setTimeout } from "node:timers/promises";
import { assertPresent } from "../../../base/assert.ts";
import type { State } from "../../../manager/store/state.ts";
import { TestCluster, type TestNode } from "../../cluster/harness/cluster.ts";

export interface Stall {
  readonly ms: number;
  /** The request during or after which the stall happened. */
  readonly step: string;
}

/** Returns milliseconds. */
export type Timer = () => number;

/**
 * A manager in this process. It records the longest time between two iterations of the event loop, and the longest
 * time that a small write of another client takes.
 */
export class Leader {
  longest: Stall = { ms: 0, step: "" };
  longestWrite: Stall = { ms: 0, step: "" };
  readonly #cluster = new TestCluster();
  readonly #now: Timer;
  #node: TestNode | undefined;
  #probe: NodeJS.Timeout | undefined;
  #step = "";
  #tickAt = 0;
  #writer: Promise<void> | undefined;
  #isWriting = true;
  #writeCount = 0;

  constructor(now: Timer) {
    this.#now = now;
  }

  async start(): Promise<void> {
    this.#node = await this.#cluster.start("m1");
    await this.send("init", "POST", "/swarm/init", {});
    this.#probe = setInterval(() => {
      const ms = this.#now() - this.#tickAt;
      if (ms > this.longest.ms) this.longest = { ms, step: this.#step };
      this.#tickAt = this.#now();
    }, 1);
    this.#writer = this.#writeRepeatedly();
  }

  /** A planning cycle that is paused keeps the event loop responsive, but still holds the write queue. */
  async #writeRepeatedly(): Promise<void> {
    while (this.#isWriting) {
      const [startedAt, step] = [this.#now(), this.#step];
      const body = Buffer.from(JSON.stringify({ Name: `probe${this.#writeCount}`, Data: "eA==" }));
      const suffix = await this.#request("write", "POST", "/configs/create", body).then(
        () => "",
        () => ", failed",
      );
      this.#writeCount += 1;
      const ms = this.#now() - startedAt;
      if (ms > this.longestWrite.ms) this.longestWrite = { ms, step: step + suffix };
      await setTimeout(writeIntervalMs);
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#probe);
    this.#isWriting = false;
    await this.#writer;
    await this.#cluster.close();
  }

  /** Returns the start of the response. Throws if the request is rejected, because it then proves nothing. */
  send(step: string, method: string, path: string, body?: object | string): Promise<string> {
    const bytes = Buffer.from(typeof body === "object" ? JSON.stringify(body) : (body ?? ""));
    // Building the request is the client's work.
    [this.#step, this.#tickAt] = [step, this.#now()];
    return this.#request(step, method, path, bytes);
  }

  #request(step: string, method: string, path: string, bytes: Buffer): Promise<string> {
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    const options = { socketPath: this.#node?.socket, method, path, headers: { "content-type": "application/json" } };
    const call = request(options, (response) => {
      let text = "";
      response.on("data", (part: Buffer) => {
        if (text.length < responseLengthMax) text += part;
      });
      response.on("end", () => {
        if ((response.statusCode ?? 500) < 300) resolve(text);
        else reject(new Error(`${step}: status ${response.statusCode}: ${text.slice(0, 300)}`));
      });
    });
    call.on("error", reject).end(bytes);
    return promise;
  }

  /** Repeats a request while its response contains the text. */
  async pollWhile(path: string, text: string): Promise<void> {
    while ((await this.send(this.#step, "GET", path)).includes(text)) await setTimeout(500);
  }

  /** Waits for the planner's and the controllers' work that follows a request, which ends when only the small writes add Raft entries. */
  async waitUntilIdle(): Promise<void> {
    const access = await this.#node?.node.access(new AbortController().signal);
    const manager = assertPresent(access?.kind === "leader" ? access.manager : undefined, "the leader");
    const readIndex = (): number => (manager.view() as State).index - this.#writeCount; // The leader's own view is the committed state.
    for (let [index, idleChecks] = [readIndex(), 0]; idleChecks < 3; index = readIndex()) {
      const before = performance.eventLoopUtilization();
      await setTimeout(200);
      const isIdle = readIndex() <= index && performance.eventLoopUtilization(before).utilization < 0.9;
      idleChecks = isIdle ? idleChecks + 1 : 0;
    }
  }
}

const writeIntervalMs = 20;
const responseLengthMax = 4 * 1024 * 1024;
