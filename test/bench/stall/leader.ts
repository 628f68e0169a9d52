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

/** A manager in this process. It records the longest time between two iterations of the event loop. */
export class Leader {
  longest: Stall = { ms: 0, step: "" };
  readonly #cluster = new TestCluster();
  readonly #now: Timer;
  #node: TestNode | undefined;
  #probe: NodeJS.Timeout | undefined;
  #step = "";
  #tickAt = 0;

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
  }

  async close(): Promise<void> {
    clearInterval(this.#probe);
    await this.#cluster.close();
  }

  /** Returns the start of the response. Throws if the request is rejected, because it then proves nothing. */
  send(step: string, method: string, path: string, body?: object | string): Promise<string> {
    const bytes = Buffer.from(typeof body === "object" ? JSON.stringify(body) : (body ?? ""));
    // Building the request is the client's work.
    [this.#step, this.#tickAt] = [step, this.#now()];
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

  /** Waits for the planner's and the controllers' work that follows a request, which ends when the Raft log stops growing. */
  async waitUntilIdle(): Promise<void> {
    const access = await this.#node?.node.access(new AbortController().signal);
    const manager = assertPresent(access?.kind === "leader" ? access.manager : undefined, "the leader");
    const readIndex = (): number => (manager.view() as State).index; // The leader's own view is the committed state.
    for (let [index, idleChecks] = [readIndex(), 0]; idleChecks < 3; index = readIndex()) {
      const before = performance.eventLoopUtilization();
      await setTimeout(200);
      const isIdle = readIndex() === index && performance.eventLoopUtilization(before).utilization < 0.9;
      idleChecks = isIdle ? idleChecks + 1 : 0;
    }
  }
}

const responseLengthMax = 4 * 1024 * 1024;
