import { setTimeout as pause } from "node:timers/promises";
import { Random } from "../random.ts";
import type { History, Outcome } from "./history.ts";
import type { MemberProcess } from "./member-process.ts";
import type { Request, Response } from "./protocol.ts";

/** Error codes that guarantee that nothing was written. */
const definiteFailureCodes = new Set(["NOT_LEADER", "QUEUE_FULL"]);
const responseTimeoutMs = { least: 200, most: 1_500 } as const;
/** Clients switch to new keys after this many requests per key, to keep each key's history short enough to check. */
const requestsPerKey = 150;

export interface ClientOptions {
  readonly id: number;
  readonly seed: number;
  readonly members: () => readonly MemberProcess[];
  readonly history: History;
  /** The total request count, shared by all clients. */
  readonly tally: { requests: number };
}

/**
 * A client that sends one request at a time. It usually contacts the last known leader, and sometimes a random member.
 */
export class Client {
  readonly #options: ClientOptions;
  readonly #random: Random;
  #leaderId = 0;
  #written = 0;

  constructor(options: ClientOptions) {
    this.#options = options;
    this.#random = new Random(options.seed * 1_000 + options.id);
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const member = this.#choose();
      if (member !== undefined) await this.#request(member);
      await pause(this.#random.below(40));
    }
  }

  async #request(member: MemberProcess): Promise<void> {
    const { id, history } = this.#options;
    const request = this.#createRequest();
    const call = history.now();
    // A former leader that was paused may respond after the deadline. Record the late response, because it must still
    // be correct.
    const late = (response: Response): void => {
      if (request.kind === "read") history.record(id, request, call, toOutcome(response));
    };
    const reply = await member.call({ kind: "request", request }, this.#pickTimeoutMs(), late);
    history.record(id, request, call, toOutcome(reply));
    this.#leaderId = reply.kind === "done" ? member.id : reply.kind === "refused" ? reply.leaderId : 0;
  }

  /**
   * Every fourth client is read-only. After a leader change, these clients keep reading from the old leader, while the
   * writing clients move to the new leader. This checks that the old leader serves no stale reads.
   */
  get #readsOnly(): boolean {
    return this.#options.id % 4 === 0;
  }

  #choose(): MemberProcess | undefined {
    const ready = this.#options.members().filter((member) => member.ready);
    const leader = ready.find((member) => member.id === this.#leaderId);
    const randomMember = this.#random.pick(ready);
    return this.#random.chance(this.#readsOnly ? 0.02 : 0.2) ? randomMember : (leader ?? randomMember);
  }

  #pickTimeoutMs(): number {
    const { least, most } = responseTimeoutMs;
    return this.#readsOnly ? most : least + this.#random.below(most - least);
  }

  #createRequest(): Request {
    const { tally, id } = this.#options;
    tally.requests += 1;
    const epoch = Math.floor(tally.requests / (4 * requestsPerKey));
    const list = this.#random.chance(0.5);
    const key = `${list ? "list" : "register"}-${epoch}-${this.#random.below(2)}`;
    const consistency = this.#random.chance(this.#readsOnly ? 0.9 : 0.5) ? "lease" : "quorum";
    if (this.#readsOnly || this.#random.chance(0.2)) return { kind: "read", key, consistency };
    this.#written += 1;
    return { kind: list ? "append" : "write", key, value: `${id}.${this.#written}` };
  }
}

function toOutcome(response: Response): Outcome {
  switch (response.kind) {
    case "done":
      return response.result === undefined ? { kind: "ok" } : { kind: "ok", result: response.result };
    case "refused":
      return { kind: definiteFailureCodes.has(response.code) ? "failed" : "unknown" };
    case "lost":
      return { kind: "unknown" };
  }
}
