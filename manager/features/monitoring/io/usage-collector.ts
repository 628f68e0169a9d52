import { setImmediate, setTimeout } from "node:timers/promises";
import type { Clock, Instant } from "../../../../base/clock.ts";
import { abortable } from "../../../../base/io/abortable.ts";
import type { NodeClient } from "../../../../model/node/query.ts";
import { currentUsageQuery, usageHistoryQuery } from "../../../../model/parse/node-queries.ts";
import type { NodeId, ServiceId, TaskId } from "../../../../model/shared/id.ts";
import { getStepNumber, minuteMs, spans, UsageHistory } from "../../../../model/usage/history.ts";
import { buildUsage } from "../../../../model/usage/track.ts";
import type { CurrentUsage, HostUsage, Span, Usage, UsageChart } from "../../../../model/usage/usage.ts";
import type { ComponentPort } from "../../../api/backend.ts";
import type { Controller, ControllerClock, Job } from "../../../io/controller/controller.ts";

/** The subject of a usage chart: a service (summed over its tasks), a task, or a whole host. */
export type UsageSubject = { readonly service: ServiceId } | { readonly node: NodeId; readonly task?: TaskId };

/**
 * Provides the resource usage of nodes and tasks. Nodes that do not respond are omitted. There
 * is no access control here, so routes must request only objects that the caller may see.
 */
interface UsageBackend {
  /** Requests the usage over the last few seconds from these nodes. */
  current(nodes: readonly NodeId[]): Promise<ReadonlyMap<NodeId, CurrentUsage>>;
  /** Returns each host's usage over the last minute. */
  machines(): Promise<ReadonlyMap<NodeId, HostUsage>>;
  chart(subject: UsageSubject, span: Span): Promise<UsageChart>;
}

export interface CollectorPort {
  readonly nodes: () => readonly NodeId[];
  /**
   * Returns the query client of the node's session, or undefined while the node has no session. Each session has its
   * own client object.
   */
  readonly queryClientOf: (node: NodeId) => NodeClient | undefined;
  readonly clock: Pick<Clock, "now">;
}

/** The leader's copy of one node's resource usage history. */
interface HistoryCopy {
  readonly history: UsageHistory;
  /** The node's clock time at its last reply, and the offset of that clock from the leader's clock. */
  readonly now: Instant;
  readonly aheadMs: number;
  readonly machine: HostUsage;
}

/**
 * Nodes take a sample at the end of each minute. The leader waits this long after the minute ends before it queries
 * them.
 */
const lagMs = 3_000;
const replyTimeoutMs = 5_000;
const historyMs = 10 * minuteMs;
/** Queries are sent in batches, so that thousands of simultaneous replies do not delay the leader's scheduling work. */
const queryBatch = { nodes: 25, pauseMs: 25 } as const;
const seriesPerBatch = 100;

export function createUsageCollector({ view, queryClientOf, clock }: ComponentPort): UsageCollector {
  return new UsageCollector({ nodes: () => [...view().nodes()].map(({ id }) => id), queryClientOf, clock });
}

/** Collects the usage history shortly after the nodes have taken each minute's sample. */
export function createUsageController(clock: ControllerClock, collector: Pick<UsageCollector, "collect">): Controller {
  const run = async (signal: AbortSignal): Promise<void> => {
    await clock.sleep(minuteMs - ((clock.now() - lagMs) % minuteMs) + 250, signal);
    await collector.collect();
  };
  const job: Job = { key: "collect", repeatMs: 0, failure: "failed to collect resource usage", run };
  return { name: "resource usage", plan: () => ({ jobs: [job] }) };
}

/**
 * Copies each node's usage history into the leader's memory once a minute, so that the history stays available if the
 * node fails. A new leader fetches the history of the last 24 hours with its first query.
 */
export class UsageCollector implements UsageBackend {
  readonly #port: CollectorPort;
  readonly #copies = new Map<NodeId, HistoryCopy>();
  /** Each session is queried at most once a minute, regardless of the number of readers. */
  readonly #lastQuery = new WeakMap<NodeClient, { readonly minute: number; readonly done: Promise<void> }>();
  /**
   * Sessions with a history transfer in progress. A day's history can take minutes on a slow link, and must not be
   * requested twice.
   */
  readonly #copyingClients = new WeakSet<NodeClient>();

  constructor(port: CollectorPort) {
    this.#port = port;
  }

  /** Fetches new samples from all nodes, and evicts samples older than a day. */
  async collect(): Promise<void> {
    await this.#update(this.#port.nodes());
    for (const [node, { history, now, aheadMs }] of this.#copies) {
      const nodeTime = this.#port.clock.now() + aheadMs;
      if (nodeTime - now > spans.day.steps * spans.day.stepMs) this.#copies.delete(node);
      else history.expire(nodeTime);
    }
  }

  async current(nodes: readonly NodeId[]): Promise<ReadonlyMap<NodeId, CurrentUsage>> {
    const found = new Map<NodeId, CurrentUsage>();
    await this.#queryEachNode(nodes, currentUsageQuery.topic, async (node, client) => {
      // The query also fails when its session closes, which includes a loss of leadership.
      found.set(node, await currentUsageQuery.send(client, null, AbortSignal.timeout(replyTimeoutMs)));
    });
    return found;
  }

  async machines(): Promise<ReadonlyMap<NodeId, HostUsage>> {
    await this.#update(this.#port.nodes());
    const reachableCopies = [...this.#copies].filter(([node]) =>
      usageHistoryQuery.isSupportedBy(this.#port.queryClientOf(node)),
    );
    return new Map(reachableCopies.map(([node, { machine }]) => [node, machine]));
  }

  async chart(subject: UsageSubject, span: Span): Promise<UsageChart> {
    const { stepMs, steps: length } = spans[span];
    const first = getStepNumber(span, this.#port.clock.now() - lagMs) - length;
    const isSum = "service" in subject;
    await this.#update(isSum ? this.#port.nodes() : [subject.node]);
    const steps = Array.from({ length }, (): Usage | null => null);
    let addedSeriesCount = 0;
    for (const [node, { history, aheadMs }] of this.#copies) {
      if (!isSum && node !== subject.node) continue;
      for (const series of history.series()) {
        if (isSum ? series.service !== subject.service : series.task !== (subject.task ?? "")) continue;
        for (const [at, sum] of steps.entries()) {
          const sample = series[span].get(first + at + Math.round(aheadMs / stepMs));
          if (sample === undefined) continue;
          // Multiply each task's usage by the fraction of the step during which the task ran. Otherwise an old task and
          // its replacement would both count in full, and a service update would double the sum.
          const share = isSum ? Math.min(1, (sample.minutes * minuteMs) / stepMs) : 1;
          steps[at] = buildUsage((measure) => (sum?.[measure] ?? 0) + sample.usage[measure] * share);
        }
        if (++addedSeriesCount % seriesPerBatch === 0) await setImmediate();
      }
    }
    const roundedSteps = steps.map((step) => step && buildUsage((measure) => Number(step[measure].toPrecision(3))));
    return { from: first * stepMs, stepMs, steps: roundedSteps };
  }

  #update(nodes: readonly NodeId[]): Promise<void> {
    return this.#queryEachNode(nodes, usageHistoryQuery.topic, (node, client) => {
      const minute = getStepNumber("hour", this.#port.clock.now() - lagMs);
      const lastQuery = this.#lastQuery.get(client);
      if (lastQuery !== undefined && (lastQuery.minute === minute || this.#copyingClients.has(client)))
        return lastQuery.done;
      this.#copyingClients.add(client);
      const copy = this.#copyHistory(node, client).finally(() => this.#copyingClients.delete(client));
      // Callers stop waiting after a short timeout, but a reply that arrives later is still stored.
      const done = abortable(copy, AbortSignal.timeout(replyTimeoutMs));
      this.#lastQuery.set(client, { minute, done });
      return done;
    });
  }

  async #copyHistory(node: NodeId, client: NodeClient): Promise<void> {
    const { history = new UsageHistory(), now: since = 0 } = this.#copies.get(node) ?? {};
    const { now, machine, series } = await usageHistoryQuery.send(client, since, AbortSignal.timeout(historyMs));
    history.merge(now, series);
    this.#copies.set(node, { history, now, machine, aheadMs: now - this.#port.clock.now() });
  }

  /** Skips nodes that cannot be queried or that return an invalid reply. */
  async #queryEachNode(
    nodes: readonly NodeId[],
    topic: string,
    query: (node: NodeId, client: NodeClient) => Promise<void>,
  ): Promise<void> {
    const requests: Promise<void>[] = [];
    for (const node of nodes) {
      const client = this.#port.queryClientOf(node);
      if (client?.supports(topic) !== true) continue;
      requests.push(query(node, client).catch(() => undefined));
      if (requests.length % queryBatch.nodes > 0) continue;
      await Promise.race([Promise.all(requests.slice(-queryBatch.nodes)), setTimeout(queryBatch.pauseMs)]);
    }
    await Promise.all(requests);
  }
}
