import type { NodeClient } from "../../../model/node/query.ts";
import { drainQuery } from "../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { drainTimeoutMs } from "../../../model/task/drain.ts";
import type { Assigner } from "../../assign/assigner.ts";
import type { Drain } from "../../assign/drain.ts";
import type { AppliedChange } from "../../store/state.ts";
import { Broadcast } from "./broadcast.ts";
import { ProxyDrainCoordinator } from "./proxy-drains.ts";

export interface DrainsOptions {
  readonly assigner: Pick<Assigner, "beginDrains" | "endDrain" | "isDown">;
  /** Returns undefined while the node has no session. */
  queryClientOf(node: NodeId): NodeClient | undefined;
  /** Sends the node its changed assignments. */
  update(node: NodeId): void;
}

interface PendingDrain {
  readonly drain: Drain;
  readonly startedAt: number;
  readonly unconfirmed: Set<NodeId>;
}

/** How often to check for timeouts and for nodes that have reconnected or gone down. */
const retryMs = 250;
/**
 * The target number of tasks per drain request. Drains are added to a request until it reaches this number, so the last
 * drain may take it over the limit.
 */
const tasksPerRequest = 2_000;

/**
 * Coordinates connection draining. `isDraining` stays set on a stopping task until the drain is confirmed or times out.
 * Every node that may send traffic to the task must confirm that its load balancers no longer use the task. Each node
 * has at most one drain request in flight.
 */
export class DrainCoordinator {
  readonly #options: DrainsOptions;
  readonly #pending = new Set<PendingDrain>();
  readonly #nodesWithPendingRequest = new Set<NodeId>();
  readonly #broadcast: Broadcast;
  readonly #proxies: ProxyDrainCoordinator;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: DrainsOptions) {
    this.#options = options;
    this.#broadcast = new Broadcast(
      () => [...new Set([...this.#pending].flatMap(({ unconfirmed }) => [...unconfirmed]))],
      (node) => this.#request(node),
    );
    this.#proxies = new ProxyDrainCoordinator({
      isDown: (node) => options.assigner.isDown(node),
      queryClientOf: (node) => options.queryClientOf(node),
      onEnd: (drain) => this.#release(drain),
    });
    this.#beginDrains(options.assigner.beginDrains()); // Drain all stopping tasks, because the previous leader may not have finished draining them.
  }

  /**
   * Starts connection drains for the tasks that these changes stop. Must be called before the resulting assignments are
   * sent to the nodes.
   */
  onCommit(changes: readonly AppliedChange[]): void {
    this.#beginDrains(this.#options.assigner.beginDrains(changes));
  }

  close(): void {
    this.#pending.clear();
    this.#proxies.close();
    this.#broadcast.stop();
    clearInterval(this.#timer);
  }

  #beginDrains(all: readonly Drain[]): void {
    this.#proxies.begin(all.filter(({ isProxy }) => isProxy === true));
    const drains = all.filter(({ isProxy }) => isProxy !== true);
    if (drains.length === 0) return;
    const startedAt = performance.now();
    for (const drain of drains) this.#pending.add({ drain, startedAt, unconfirmed: new Set(drain.callers) });
    this.#broadcast.request("soon");
    this.#timer ??= setInterval(() => this.#retry(), retryMs);
  }

  #retry(): void {
    for (const pending of this.#pending) if (getAge(pending) >= drainTimeoutMs) this.#end(pending);
    if (this.#pending.size > 0) this.#broadcast.request("soon");
    else {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  #request(node: NodeId): void {
    const waitingDrains = this.#getDrainsWaitingFor(node);
    const queryClient = this.#options.queryClientOf(node);
    if (this.#options.assigner.isDown(node)) this.#confirm(node, waitingDrains);
    else if (drainQuery.isSupportedBy(queryClient))
      void this.#sendRequest(node, queryClient, takeFirstBatch(waitingDrains));
  }

  async #sendRequest(node: NodeId, queryClient: NodeClient | undefined, batch: readonly PendingDrain[]): Promise<void> {
    if (batch.length === 0 || this.#nodesWithPendingRequest.has(node)) return;
    const request = { taskIds: batch.flatMap(({ drain }) => drain.tasks.map(({ id }) => id)) };
    this.#nodesWithPendingRequest.add(node);
    try {
      await drainQuery.send(queryClient, request, AbortSignal.timeout(drainTimeoutMs));
    } catch {
      return; // Ignore the error. The request is sent again at the next retry.
    } finally {
      this.#nodesWithPendingRequest.delete(node);
    }
    this.#confirm(node, batch);
    if (this.#getDrainsWaitingFor(node).length > 0) this.#broadcast.request("soon");
  }

  #getDrainsWaitingFor(node: NodeId): readonly PendingDrain[] {
    return [...this.#pending].filter(({ unconfirmed }) => unconfirmed.has(node));
  }

  #confirm(node: NodeId, confirmed: readonly PendingDrain[]): void {
    for (const pending of confirmed) {
      pending.unconfirmed.delete(node);
      if (pending.unconfirmed.size === 0) this.#end(pending);
    }
  }

  #end(pending: PendingDrain): void {
    if (this.#pending.delete(pending)) this.#release(pending.drain);
  }

  #release(drain: Drain): void {
    for (const node of this.#options.assigner.endDrain(drain)) this.#options.update(node);
  }
}

function getAge({ startedAt }: PendingDrain): number {
  return performance.now() - startedAt;
}

function takeFirstBatch(waitingDrains: readonly PendingDrain[]): readonly PendingDrain[] {
  let count = 0;
  return waitingDrains.filter(({ drain }) => {
    const isBelowLimit = count < tasksPerRequest;
    count += drain.tasks.length;
    return isBelowLimit;
  });
}
