import { setImmediate } from "node:timers/promises";
import type { Instant } from "../../../base/clock.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Service } from "../../../model/service/service.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import type { skein } from "../../../proto/gen/skein.js";
import type { RaftNode } from "../../../raft/io/types.ts";
import type { ReadBackend } from "../../api/backend.ts";
import { isUpToDate } from "../../plan/reconcile/outdated.ts";

export interface FollowerReadsOptions {
  readonly raft: Pick<RaftNode, "applied" | "status">;
  readonly view: () => View;
  /** Requests the read index from the leader. Resolves to undefined if the leader does not respond. */
  readonly requestReadIndex: () => Promise<skein.v1.ReadPointResponse.$Properties | undefined>;
  /** Aborts when this manager stops. */
  readonly stopped: AbortSignal;
}

/**
 * Serves linearizable reads on a follower. The follower requests the leader's read index, and waits until that index is
 * applied locally. Reads that arrive while a request is in flight share the next request.
 */
export class FollowerReads {
  readonly #options: FollowerReadsOptions;
  #lastRequest: Promise<unknown> = Promise.resolve();
  /** The next read index request. It has not been sent yet, so new reads can still share it. */
  #nextRequest: Promise<ReadBackend | undefined> | undefined;
  /**
   * The Raft index that this follower must apply before it serves reads again. It is set when the follower is so far
   * behind that the leader can serve the reads faster.
   */
  #catchUpIndex = 0;

  constructor(options: FollowerReadsOptions) {
    this.#options = options;
  }

  /**
   * Returns the local state, including everything committed before the call, or undefined if the read must be forwarded
   * to the leader.
   */
  async rows(signal: AbortSignal): Promise<ReadBackend | undefined> {
    if (this.#options.raft.status().appliedIndex < this.#catchUpIndex) return undefined;
    this.#nextRequest ??= this.#requestNext();
    return await abortable(this.#nextRequest, signal);
  }

  async #requestNext(): Promise<ReadBackend | undefined> {
    await this.#lastRequest;
    // Wait one event loop iteration, so that other reads that have already arrived can share this request. Otherwise
    // the first read of a burst would get a request of its own.
    await setImmediate();
    this.#nextRequest = undefined;
    const request = this.#request();
    this.#lastRequest = request;
    return await request;
  }

  async #request(): Promise<ReadBackend | undefined> {
    const readIndexResponse = await this.#options.requestReadIndex();
    if (readIndexResponse === undefined || !(await this.#waitUntilApplied(readIndexResponse.index ?? 0)))
      return undefined;
    return new FollowerReadView(this.#options.view, readIndexResponse);
  }

  async #waitUntilApplied(index: number): Promise<boolean> {
    const { raft, stopped } = this.#options;
    if (raft.status().appliedIndex >= index) return true;
    try {
      await withTimeout(maxLagMs, stopped, (signal) => raft.applied(index, { signal }));
      return true;
    } catch {
      // This manager is stopping or lagging, so the leader serves the read instead.
      this.#catchUpIndex = index;
      return false;
    }
  }
}

/**
 * The maximum time to wait for this follower to catch up. A healthy follower applies an entry within a few milliseconds
 * of the leader.
 */
const maxLagMs = 100;

class FollowerReadView implements ReadBackend {
  readonly view: () => View;
  readonly #now: Instant;
  readonly #managers: ReadonlyMap<NodeId, { readonly leader: boolean; readonly reachable: boolean }>;
  readonly #repeatedUpdates: ReadonlySet<string>;

  constructor(view: () => View, { nowMs, managers, askedAgain }: skein.v1.ReadPointResponse.$Properties) {
    this.view = view;
    this.#now = nowMs ?? 0;
    this.#managers = new Map(
      (managers ?? []).map(({ nodeId, leader, reachable }) => [
        asId(nodeId ?? ""),
        { leader: leader === true, reachable: reachable === true },
      ]),
    );
    this.#repeatedUpdates = new Set(askedAgain);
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

  /**
   * Returns false unless the service is in the leader's list of no-op updates. For a listed service, this method throws
   * so that the leader serves the read instead. The local state may be newer than the list, so the list entry cannot be
   * trusted.
   */
  wasLastUpdateNoOp({ id }: Service): boolean {
    if (this.#repeatedUpdates.has(id)) throw new SkeinError("NO_LEADER", {});
    return false;
  }
}
