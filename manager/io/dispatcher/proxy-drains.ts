import type { NodeClient } from "../../../model/node/query.ts";
import { proxyDrainQuery } from "../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { drainTimeoutMs, lastBackendDrainTimeoutMs, proxyDrainTimeoutMs } from "../../../model/task/drain.ts";
import type { Drain } from "../../assign/drain.ts";
import { Broadcast } from "./broadcast.ts";

export interface ProxyDrainOptions {
  isDown(node: NodeId): boolean;
  /** Returns undefined while the node has no session. */
  queryClientOf(node: NodeId): NodeClient | undefined;
  onEnd(drain: Drain): void;
}

interface PendingDrain {
  readonly drain: Drain;
  readonly startedAt: number;
  /**
   * The nodes that have not confirmed the drain yet. The value is the time of the node's last reply, or the start time
   * of the drain if the node has not replied.
   */
  readonly unconfirmed: Map<NodeId, number>;
}

const pollMs = 250;
const tasksPerRequest = 2_000;

/**
 * Polls the ingress nodes until their proxies have no in-flight requests to a stopping task. The drain can last longer
 * than the load balancers' drain timeout, but only as long as the node keeps replying to the polls. A failed node
 * therefore does not prolong the drain.
 */
export class ProxyDrainCoordinator {
  readonly #options: ProxyDrainOptions;
  readonly #pending = new Set<PendingDrain>();
  readonly #nodesWithPendingRequest = new Set<NodeId>();
  readonly #broadcast = new Broadcast(
    () => [...new Set([...this.#pending].flatMap(({ unconfirmed }) => [...unconfirmed.keys()]))],
    (node) => void this.#poll(node),
  );
  #timer: NodeJS.Timeout | undefined;

  constructor(options: ProxyDrainOptions) {
    this.#options = options;
  }

  begin(drains: readonly Drain[]): void {
    if (drains.length === 0) return;
    const startedAt = performance.now();
    for (const drain of drains)
      this.#pending.add({
        drain,
        startedAt,
        unconfirmed: new Map([...drain.callers].map((node) => [node, startedAt])),
      });
    this.#broadcast.request("soon");
    this.#timer ??= setInterval(() => this.#checkTimeouts(), pollMs);
  }

  close(): void {
    this.#pending.clear();
    this.#broadcast.stop();
    clearInterval(this.#timer);
  }

  #checkTimeouts(): void {
    const now = performance.now();
    for (const pending of this.#pending) {
      const timeoutMs = pending.drain.holdsRequests === true ? lastBackendDrainTimeoutMs : proxyDrainTimeoutMs;
      const isOverdue = now - pending.startedAt >= timeoutMs;
      for (const [node, repliedAt] of pending.unconfirmed)
        if (isOverdue || now - repliedAt >= drainTimeoutMs) this.#confirm(node, pending);
    }
    if (this.#pending.size > 0) this.#broadcast.request("soon");
    else {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  async #poll(node: NodeId): Promise<void> {
    const waitingDrains = [...this.#pending].filter(({ unconfirmed }) => unconfirmed.has(node));
    if (this.#options.isDown(node)) {
      for (const pending of waitingDrains) this.#confirm(node, pending);
      return;
    }
    const batch = waitingDrains.slice(0, tasksPerRequest);
    const busyTaskIds = batch.length === 0 ? undefined : await this.#queryBusyTasks(node, batch);
    if (busyTaskIds === undefined) return;
    for (const pending of waitingDrains)
      if (pending.unconfirmed.has(node)) pending.unconfirmed.set(node, performance.now());
    for (const pending of batch)
      if (!pending.drain.tasks.some(({ id }) => busyTaskIds.has(id))) this.#confirm(node, pending);
  }

  /**
   * Queries the node for the tasks that still have in-flight requests. Returns undefined if there is no valid reply, in
   * which case the next round repeats the query.
   */
  async #queryBusyTasks(node: NodeId, batch: readonly PendingDrain[]): Promise<ReadonlySet<unknown> | undefined> {
    const queryClient = this.#options.queryClientOf(node);
    if (queryClient === undefined || this.#nodesWithPendingRequest.has(node)) return undefined;
    const request = {
      tasks: batch.flatMap(({ drain }) =>
        drain.tasks.map(({ id, gatewayAddress = "" }) => ({ id, address: gatewayAddress })),
      ),
    };
    this.#nodesWithPendingRequest.add(node);
    try {
      return await proxyDrainQuery.send(queryClient, request, AbortSignal.timeout(drainTimeoutMs));
    } catch {
      return undefined;
    } finally {
      this.#nodesWithPendingRequest.delete(node);
    }
  }

  #confirm(node: NodeId, pending: PendingDrain): void {
    pending.unconfirmed.delete(node);
    if (pending.unconfirmed.size === 0 && this.#pending.delete(pending)) this.#options.onEnd(pending.drain);
  }
}
