import type { SimContext } from "./context.ts";
import type { Member } from "./member.ts";
import type { Outcome } from "./requests.ts";
import { encodeCommand } from "./state-machine.ts";

/** A client call in the history. `returned` is undefined while the outcome is unknown. */
export interface Call {
  readonly client: number;
  readonly kind: "write" | "append" | "read";
  readonly key: string;
  readonly value: string;
  readonly called: number;
  returned: number | undefined;
  result: string | undefined;
}

/** A client that makes one call at a time and tries to follow the current leader. */
export class Client {
  readonly #id: number;
  readonly #context: SimContext;
  readonly #members: readonly Member[];
  readonly #history: History;
  #knownLeader: Member | undefined;
  #writes = 0;

  constructor(id: number, context: SimContext, members: readonly Member[], history: History) {
    this.#id = id;
    this.#context = context;
    this.#members = members;
    this.#history = history;
  }

  /**
   * Schedules the next call after a random delay. Each completed call schedules another call, until the simulation
   * stops injecting faults.
   */
  scheduleCall(): void {
    const { queue, random, profile } = this.#context;
    queue.after(1 + random.below(profile.thinkMs * 2), () => {
      if (!this.#context.faultsEnabled) return;
      this.#call();
    });
  }

  #call(): void {
    const { random, profile } = this.#context;
    const key = 1 + random.below(profile.keys);
    // Odd keys are registers, and even keys are lists.
    const writes = key % 2 === 1 ? "write" : "append";
    const name = key % 2 === 1 ? `r${key}` : `l${key}`;
    const kind = random.chance(profile.readShare) ? "read" : writes;
    if (kind === "read") this.#read(name);
    else this.#write(name, kind);
  }

  #write(key: string, kind: "write" | "append"): void {
    const { random, profile, counts } = this.#context;
    this.#writes += 1;
    const value = `c${this.#id}.${this.#writes}`;
    const call = this.#history.begin({ client: this.#id, kind, key, value });
    const data = encodeCommand({ kind, key, value }, profile.padBytes === 0 ? 0 : random.below(profile.padBytes));
    const end = this.#once((outcome) => {
      if (outcome === "ok") counts.acknowledged += 1;
      else if (outcome === "fail") counts.failedWrites += 1;
      else counts.unknownWrites += 1;
      this.#history.end(call, outcome, undefined);
    });
    const member = this.#target();
    if (member?.process === undefined) end("fail");
    else member.call((process) => process.write({ proposal: { kind: "normal", data }, value, respond: end }));
  }

  #read(key: string): void {
    const { random, profile } = this.#context;
    const call = this.#history.begin({ client: this.#id, kind: "read", key, value: "" });
    const end = this.#once((outcome, result) => this.#history.end(call, outcome, result));
    const lease = profile.leaseTicks > 0 && random.chance(0.7);
    const member = this.#target();
    if (member?.process === undefined) end("fail");
    else member.call((process) => process.read({ key, lease, respond: end }));
  }

  /**
   * Picks the member to call. This is usually the last leader that the client knows of. Clients must keep calling old
   * leaders, or the simulation could never detect a stale read.
   */
  #target(): Member | undefined {
    const { random } = this.#context;
    if (this.#knownLeader === undefined || random.chance(0.05)) this.#knownLeader = random.pick(this.#members);
    return this.#knownLeader;
  }

  /** Accepts the first response or times out, and then schedules the client's next call. */
  #once(end: (outcome: Outcome, result: string | undefined) => void): (outcome: Outcome, result?: unknown) => void {
    let open = true;
    const complete = (outcome: Outcome, result?: unknown): void => {
      if (!open) return;
      open = false;
      end(outcome, typeof result === "string" ? result : undefined);
      if (outcome !== "ok") this.#switchMember();
      this.scheduleCall();
    };
    this.#context.queue.after(this.#context.profile.clientTimeoutMs, () => complete("unknown"));
    return complete;
  }

  #switchMember(): void {
    const core = this.#knownLeader?.process?.core;
    const leader = core?.soft.role === "leader" ? 0 : (core?.soft.leader ?? 0);
    this.#knownLeader = this.#members.find(({ id }) => id === leader) ?? this.#context.random.pick(this.#members);
  }
}

/** The calls of all clients, in chronological order. */
export class History {
  readonly calls: Call[] = [];
  #clock = 0;

  begin(call: Pick<Call, "client" | "kind" | "key" | "value">): Call {
    this.#clock += 1;
    const begun = { ...call, called: this.#clock, returned: undefined, result: undefined };
    this.calls.push(begun);
    return begun;
  }

  /** Completes a call. Failed calls and reads without a response are removed, because they had no effect. */
  end(call: Call, outcome: Outcome, result: string | undefined): void {
    this.#clock += 1;
    if (outcome === "ok") {
      call.returned = this.#clock;
      call.result = result;
      return;
    }
    const at = outcome === "fail" || call.kind === "read" ? this.calls.lastIndexOf(call) : -1;
    if (at >= 0) this.calls.splice(at, 1);
  }
}
