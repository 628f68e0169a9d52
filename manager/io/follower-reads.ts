import { setImmediate } from "node:timers/promises";
import type { Instant } from "../../base/clock.ts";
import { SkeinError } from "../../base/error.ts";
import { asId, type NodeId } from "../../base/id.ts";
import { abortable } from "../../base/io/abortable.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import type { View } from "../../model/cluster/view.ts";
import type { Service } from "../../model/service/service.ts";
import type { Task } from "../../model/task/task.ts";
import type { skein } from "../../proto/gen/skein.js";
import type { RaftNode } from "../../raft/io/types.ts";
import type { ReadPort } from "../api/port.ts";
import { isUpToDate } from "./up-to-date.ts";

export interface FollowerReadsOptions {
  readonly raft: Pick<RaftNode, "applied" | "status">;
  readonly view: () => View;
  /** Asks the leader how new the rows must be. Undefined if it gives no answer. */
  readonly ask: () => Promise<skein.v1.ReadPointResponse.$Properties | undefined>;
  /** Aborts when this manager stops. */
  readonly stopped: AbortSignal;
}

/**
 * Lets a follower answer reads from its own rows, as fresh as the leader's: it asks the leader for its read index, and
 * waits until it has applied that. Reads that come while one question is under way share the next.
 */
export class FollowerReads {
  readonly #options: FollowerReadsOptions;
  #last: Promise<unknown> = Promise.resolve();
  /** The question that is not asked yet, so that reads can still join it. */
  #next: Promise<ReadPort | undefined> | undefined;
  /** These rows were too far behind. Until this index is applied, the leader answers reads sooner. */
  #awaited = 0;

  constructor(options: FollowerReadsOptions) {
    this.#options = options;
  }

  /** This manager's rows with all that was committed before the call; undefined if the leader must be asked instead. */
  async rows(signal: AbortSignal): Promise<ReadPort | undefined> {
    if (this.#options.raft.status().appliedIndex < this.#awaited) return undefined;
    this.#next ??= this.#askNext();
    return await abortable(this.#next, signal);
  }

  async #askNext(): Promise<ReadPort | undefined> {
    await this.#last;
    // Requests that have arrived by now join, too. Otherwise the first of many would have a question of its own.
    await setImmediate();
    this.#next = undefined;
    const asked = this.#ask();
    this.#last = asked;
    return await asked;
  }

  async #ask(): Promise<ReadPort | undefined> {
    const point = await this.#options.ask();
    if (point === undefined || !(await this.#reach(point.index ?? 0))) return undefined;
    return new FollowerRows(this.#options.view, point);
  }

  async #reach(index: number): Promise<boolean> {
    const { raft, stopped } = this.#options;
    if (raft.status().appliedIndex >= index) return true;
    try {
      await withTimeout(lagMsMax, stopped, (signal) => raft.applied(index, { signal }));
      return true;
    } catch {
      // A member that stops or lags behind loses nothing: the leader answers.
      this.#awaited = index;
      return false;
    }
  }
}

/** A follower that keeps up has applied an entry a few milliseconds after the leader. */
const lagMsMax = 100;

class FollowerRows implements ReadPort {
  readonly view: () => View;
  readonly #now: Instant;
  readonly #managers: ReadonlyMap<NodeId, { readonly leader: boolean; readonly reachable: boolean }>;
  readonly #askedAgain: ReadonlySet<string>;

  constructor(view: () => View, { nowMs, managers, askedAgain }: skein.v1.ReadPointResponse.$Properties) {
    this.view = view;
    this.#now = nowMs ?? 0;
    this.#managers = new Map(
      (managers ?? []).map(({ nodeId, leader, reachable }) => [
        asId(nodeId ?? ""),
        { leader: leader === true, reachable: reachable === true },
      ]),
    );
    this.#askedAgain = new Set(askedAgain);
  }

  now(): Instant {
    return this.#now;
  }

  managerStates(): ReadonlyMap<NodeId, { readonly leader: boolean; readonly reachable: boolean }> {
    return this.#managers;
  }

  isUpToDate(task: Task): boolean {
    return isUpToDate(this.view(), task);
  }

  /** These rows may be newer than the leader's answer. So what that says to be so, the leader has to confirm. */
  wasAskedAgain({ id }: Service): boolean {
    if (this.#askedAgain.has(id)) throw new SkeinError("NO_LEADER", {});
    return false;
  }
}
