import type { Message } from "../../core/types.ts";
import type { SimContext, SnapshotTransfer } from "./context.ts";
import type { Member } from "./member.ts";

/** The current latency and error rates of the network. */
export interface NetworkConditions {
  readonly latencyMs: number;
  readonly loss: number;
  readonly duplicate: number;
  readonly slow: number;
  readonly slowMs: number;
}

const idealConditions: NetworkConditions = { latencyMs: 8, loss: 0, duplicate: 0, slow: 0, slowMs: 0 };

/** A simulated network that drops, duplicates, delays and reorders messages, and supports one-way partitions. */
export class Network {
  readonly #context: SimContext;
  readonly #members: ReadonlyMap<number, Member>;
  #cut = new Set<number>();
  conditions: NetworkConditions = idealConditions;

  constructor(context: SimContext, members: ReadonlyMap<number, Member>) {
    this.#context = context;
    this.#members = members;
  }

  /** Blocks all messages in one direction between two members. */
  cut(from: number, to: number): void {
    this.#cut.add(toLinkKey(from, to));
  }

  heal(): void {
    this.#cut = new Set();
  }

  resetConditions(): void {
    this.conditions = idealConditions;
  }

  send(message: Message): void {
    const { random, counts, queue } = this.#context;
    const { conditions } = this;
    counts.messages += 1;
    const copies = conditions.duplicate > 0 && random.chance(conditions.duplicate) ? 2 : 1;
    counts.duplicated += copies - 1;
    for (let copy = 0; copy < copies; copy += 1) {
      if (conditions.loss > 0 && random.chance(conditions.loss)) {
        counts.lost += 1;
        this.#context.note("loses", message.from, message);
        continue;
      }
      queue.after(this.#delayMs(), () => this.#arrive(message));
    }
  }

  sendSnapshot({ message, snapshot, ended }: SnapshotTransfer): void {
    const { random, counts, queue } = this.#context;
    counts.snapshotsSent += 1;
    this.#context.note("ships", message.from, message);
    const report = (delivered: boolean): void => {
      if (!delivered) counts.snapshotsLost += 1;
      queue.after(1 + random.below(50), () => ended(delivered));
    };
    const lost = random.chance(this.conditions.loss * 2);
    queue.after(this.#delayMs() + random.below(200), () => {
      const receiver = this.#members.get(message.to);
      if (lost || receiver === undefined || this.#isCut(message.from, message.to)) {
        report(false);
        return;
      }
      let taken = false;
      receiver.receiveSnapshot(message, snapshot, () => {
        if (!taken) report(true);
        taken = true;
      });
      // The receiver is down or unresponsive, so the sender's call times out.
      if (!taken) {
        queue.after(1_000, () => {
          if (!taken) report(false);
          taken = true;
        });
      }
    });
  }

  #arrive(message: Message): void {
    if (this.#isCut(message.from, message.to)) return;
    this.#context.note("gets", message.to, message);
    this.#members.get(message.to)?.receive(message);
  }

  #isCut(from: number, to: number): boolean {
    return this.#cut.size > 0 && this.#cut.has(toLinkKey(from, to));
  }

  #delayMs(): number {
    const { random, counts } = this.#context;
    const { slow, slowMs, latencyMs } = this.conditions;
    if (slow > 0 && random.chance(slow)) {
      counts.delayed += 1;
      return 1 + random.below(slowMs);
    }
    return 1 + random.below(latencyMs);
  }
}

function toLinkKey(from: number, to: number): number {
  return from * 64 + to;
}
