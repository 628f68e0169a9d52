import { isDeepStrictEqual } from "node:util";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { CoalescedJob } from "../../../base/io/coalesced-job.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { buildProxyState } from "../../../ingress/assigned-state.ts";
import type { IngressProxy } from "../../../ingress/io/proxy.ts";
import { describeCommonFailure, RouteFailureDetector } from "../../../ingress/route-failures.ts";
import { proxyPorts } from "../../../model/http/claims.ts";
import {
  type AccessLogEntry,
  type AccessLogRequest,
  type FailingRoute,
  getEndTime,
  type ProxyHealth,
  type ProxyStatus,
  type ProxyUpdateRequest,
  type ProxyUpdateStatus,
  type Rejection,
} from "../../../model/http/node-status.ts";
import type { NodeDescription } from "../../../model/node/node.ts";
import type { Topics } from "../../../model/node/query.ts";
import {
  accessLogQuery,
  proxyDrainQuery,
  proxyStatusQuery,
  proxyUpdateQuery,
  taskTrafficQuery,
} from "../../../model/parse/node-queries.ts";
import type { TaskId } from "../../../model/shared/id.ts";
import type { Assignments } from "../../../model/task/assignment.ts";
import { drainTimeoutMs, type ProxyDrainRequest } from "../../../model/task/drain.ts";
import type { Log } from "../../io/log.ts";
import { listDownNodes } from "./down-nodes.ts";
import { listWitnessAddresses } from "./witnesses.ts";

export type ProxyDriver = Pick<
  IngressProxy,
  | "apply"
  | "abortRequests"
  | "getOutdatedVersion"
  | "getTaskTraffic"
  | "isHealthy"
  | "listBusyAddresses"
  | "listLoadingRoutes"
  | "listFrozenAddresses"
  | "getStatistics"
  | "getAccessLog"
  | "remove"
  | "renewLease"
>;

/** Loads the node's ingress proxy on demand. A node without routes never loads it. */
export interface ProxyLoader {
  /** Returns whether a previous skeind process may have left a proxy running. */
  hasLeftovers(): boolean;
  load(): Promise<ProxyDriver>;
}

export interface ProxyControllerOptions {
  readonly loader: ProxyLoader;
  readonly log: Log;
  readonly signal: AbortSignal;
  readonly isRoutingCurrent: () => boolean;
  readonly onHealth: (health: ProxyHealth) => void;
}

/** How often the proxy's health is checked while it has routes, and how often a failed update is retried. */
const checkIntervalMs = 2_000;
/** The leader stops waiting for a node that is silent for `drainTimeoutMs`, so a node with a slow proxy replies earlier. */
const drainReplyMs = drainTimeoutMs - 2_000;
/** How long the reply to a deploy waits for an update, which saves the client another poll. */
const updateReplyMs = 1_000;
/**
 * Limits on the rejections and routes that are listed in the node description. The limits keep the description well below
 * the maximum size that the leader accepts.
 */
const maxRejections = 32;
const maxReasonLength = 300;
const maxLoadingRoutes = 100;
const maxFailingRoutes = 32;
/** How often the routes' counters are read to detect failing requests. */
const failureCheckIntervalMs = 5_000;

/** Keeps the node's ingress proxy in sync with the assignments. Proxy failures are reported, but never affect tasks. */
export class ProxyController {
  readonly #options: ProxyControllerOptions;
  readonly #job = new CoalescedJob(() => this.#reconcile());
  /** A separate job, because probes take seconds and must not delay route updates. */
  readonly #frozenCheck = new CoalescedJob(() => this.#abortFrozenRequests());
  /** A separate job, because reading the counters of many routes must not delay route updates. */
  readonly #failureCheck = new CoalescedJob(() => this.#checkFailures());
  readonly #failures = new RouteFailureDetector();
  #failingRoutes: readonly FailingRoute[] = [];
  #failuresCheckedAt = 0;
  #driver: ProxyDriver | undefined;
  #assignments: Assignments = new Map();
  /**
   * False until a leader has sent assignments. Until then, `#assignments` holds the saved state, which may be older
   * than the running proxy's configuration.
   */
  #hasLeaderAssignments = false;
  #hasRoutes = false;
  #isOutdated = false;
  #unresponsiveAddresses: ReadonlySet<string> = new Set();
  #isInMinority = false;
  /** The unresponsive addresses whose open requests have been aborted. */
  #abortedAddresses: ReadonlySet<string> = new Set();
  /** The assignments that the most recent update tried to apply, even if that update failed. */
  #lastAttemptedAssignments: Assignments | undefined;
  #acmeThumbprint: string | undefined;
  #health: ProxyHealth = {};
  #timer: NodeJS.Timeout | undefined;

  /** Handlers for the leader's queries. The casts are safe because the leader serialized the same types. */
  readonly topics: Topics = {
    ...proxyStatusQuery.handle(() => this.#getStatus()),
    ...proxyUpdateQuery.handle((request) => this.#getUpdateStatus(request)),
    ...accessLogQuery.handle((request) => this.#getAccessLog(request)),
    ...taskTrafficQuery.handle(async ({ serviceId }) => (await this.#driver?.getTaskTraffic(`${serviceId}/`)) ?? []),
    ...proxyDrainQuery.handle((request) => this.#listBusyTasks(request)),
  };

  constructor(options: ProxyControllerOptions) {
    this.#options = options;
  }

  /**
   * Adds the proxy's health to the node description. Also removes the proxy's own ports from the list of used host
   * ports in the description.
   */
  describe(description: NodeDescription): NodeDescription {
    const proxyOwnedPorts: readonly number[] =
      this.#hasRoutes && this.#health.error === undefined ? Object.values(proxyPorts) : [];
    const listening = description.listening?.filter((port) => !proxyOwnedPorts.includes(port));
    return { ...description, ...(listening !== undefined && { listening }), proxy: this.#health };
  }

  /**
   * Takes control of a running proxy without reconfiguring it. If no proxy is running, for example after a reboot,
   * starts a proxy with the saved assignments.
   */
  restore(assignments: Assignments): void {
    this.#assignments = assignments;
    this.#hasRoutes = hasRoutes(assignments);
    if (this.#hasRoutes) this.#request();
  }

  /** Applies the leader's assignments. */
  update(assignments: Assignments): void {
    this.#assignments = assignments;
    this.#hasRoutes = hasRoutes(assignments);
    this.#hasLeaderAssignments = true;
    this.#isOutdated = true;
    this.#request();
  }

  /** Sets the mesh addresses of the tasks on nodes that do not respond, and whether most nodes do not respond. */
  setUnresponsive(addresses: ReadonlySet<string>, isInMinority = false): void {
    if (isDeepStrictEqual(addresses, this.#unresponsiveAddresses) && isInMinority === this.#isInMinority) return;
    this.#isInMinority = isInMinority;
    this.#unresponsiveAddresses = addresses;
    this.#isOutdated = true;
    this.#request();
  }

  /** Stops the controller, but leaves the proxy running. Call this after the signal has aborted. */
  async stop(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#job.idle();
  }

  /** Stops the proxy and deletes its files. Call after `stop`. */
  async remove(): Promise<void> {
    if (this.#driver !== undefined || this.#options.loader.hasLeftovers()) await (await this.#load()).remove();
  }

  #request(): void {
    void this.#job.request(); // `#reconcile` never rejects.
  }

  async #load(): Promise<ProxyDriver> {
    this.#driver ??= await this.#options.loader.load();
    return this.#driver;
  }

  async #reconcile(): Promise<void> {
    const { signal } = this.#options;
    clearTimeout(this.#timer);
    if (signal.aborted || !(this.#hasRoutes || this.#hasLeaderAssignments)) return;
    const assignments = this.#assignments;
    const unresponsiveAddresses = this.#unresponsiveAddresses;
    const mustApply = this.#isOutdated || this.#health.error !== undefined;
    this.#isOutdated = false;
    try {
      if (this.#hasRoutes) {
        await this.#serve(assignments, mustApply);
        if (this.#hasLeaderAssignments && this.#options.isRoutingCurrent()) await this.#driver?.renewLease();
      } else {
        this.#acmeThumbprint = undefined;
        this.#failures.setRoutes([]);
        await this.remove();
        this.#setHealth({});
      }
    } catch (error) {
      this.#acmeThumbprint = undefined;
      this.#setHealth({ error: getErrorMessage(error).slice(0, 2 * maxReasonLength) });
    }
    this.#lastAttemptedAssignments = assignments;
    const secondaries = [...assignments.values()].flatMap((item) => (item.kind === "routes" && item.secondaries) || []);
    await this.#abortLostRequests(new Set([...unresponsiveAddresses, ...secondaries]));
    if (this.#hasRoutes) void this.#frozenCheck.request(); // `#abortFrozenRequests` never rejects.
    if (this.#hasRoutes) void this.#failureCheck.request(); // `#checkFailures` never rejects.
    const needsCheck = this.#hasRoutes || this.#health.error !== undefined;
    if (needsCheck && !signal.aborted) this.#timer = setTimeout(() => this.#request(), checkIntervalMs);
  }

  async #serve(assignments: Assignments, mustApply: boolean): Promise<void> {
    const driver = await this.#load();
    if (!mustApply && (await driver.isHealthy())) return this.#reportRoutes(driver, this.#health.rejections ?? []);
    if (!mustApply && this.#lastAttemptedAssignments !== undefined)
      this.#options.log("warn", "HAProxy has exited or was updated; restarting it");
    const { state, rejections } = buildProxyState(assignments, this.#unresponsiveAddresses, this.#isInMinority);
    const witnesses = listWitnessAddresses(assignments);
    const all = [...rejections, ...(await driver.apply({ ...state, witnesses }, () => this.#isOutdated))];
    this.#acmeThumbprint = state.acmeThumbprint;
    this.#failures.setRoutes(state.routes);
    this.#reportRoutes(driver, all.slice(0, maxRejections).map(truncateReason));
  }

  #reportRoutes(driver: ProxyDriver, rejections: readonly Rejection[]): void {
    const loadingRoutes = driver.listLoadingRoutes().slice(0, maxLoadingRoutes);
    const outdatedVersion = driver.getOutdatedVersion();
    const failingIds = new Set(this.#failures.listFailing().map(({ id }) => id));
    const failingRoutes = this.#failingRoutes.filter(({ id }) => failingIds.has(id));
    this.#setHealth({
      ...(outdatedVersion !== undefined && { outdatedVersion }),
      ...(rejections.length > 0 && { rejections }),
      ...(loadingRoutes.length > 0 && { loadingRoutes }),
      ...(failingRoutes.length > 0 && { failingRoutes }),
    });
  }

  /** The next health check reports the result. A route keeps its first reason, because each report is a Raft write. */
  async #checkFailures(): Promise<void> {
    const [driver, now] = [this.#driver, Date.now()];
    if (driver === undefined || Math.abs(now - this.#failuresCheckedAt) < failureCheckIntervalMs) return;
    this.#failuresCheckedAt = now;
    try {
      this.#failures.record(await driver.getStatistics(), now);
      const failing = this.#failures.listFailing().slice(0, maxFailingRoutes);
      const known = new Map(this.#failingRoutes.map((route) => [`${route.id} ${route.since}`, route]));
      const log = failing.every(({ id, since }) => known.has(`${id} ${since}`)) ? [] : await driver.getAccessLog();
      this.#failingRoutes = failing.map(
        ({ id, since }) => known.get(`${id} ${since}`) ?? { id, since, reason: describeCommonFailure(log, id) },
      );
    } catch {
      // HAProxy is reloading or has exited. The health check reports an exit, and the counters survive both.
    }
  }

  /**
   * Aborts the requests to tasks that have become unresponsive, or are no longer the primary. Call this after the tasks have
   * been removed from the routes, so that the requests are repeated on other tasks.
   */
  async #abortLostRequests(addresses: ReadonlySet<string>): Promise<void> {
    const lostAddresses = new Set([...addresses].filter((address) => !this.#abortedAddresses.has(address)));
    try {
      if (lostAddresses.size > 0) await this.#driver?.abortRequests(lostAddresses);
      this.#abortedAddresses = addresses;
    } catch (error) {
      // The next health check tries again.
      this.#options.log("warn", "failed to abort the requests to an unresponsive node", {
        reason: getErrorMessage(error),
      });
    }
  }

  /** Aborts the requests to frozen tasks on down nodes. The leader has already removed these tasks from the routes. */
  async #abortFrozenRequests(): Promise<void> {
    const { log, signal } = this.#options;
    const nodes = listDownNodes(this.#lastAttemptedAssignments ?? new Map());
    if (nodes.length === 0 || this.#driver === undefined || signal.aborted) return;
    try {
      const frozen = await this.#driver.listFrozenAddresses(nodes);
      // A node may have returned during the probes.
      const stillDown = listDownNodes(this.#assignments);
      const addresses = [...frozen].filter((address) => stillDown.some((node) => address.startsWith(node.meshPrefix)));
      if (addresses.length === 0 || signal.aborted) return;
      log("warn", "aborting the requests to frozen tasks on a down node", { addresses: addresses.join() });
      await this.#driver.abortRequests(new Set(addresses));
    } catch (error) {
      // The next health check tries again.
      log("warn", "failed to abort the requests to a frozen node", { reason: getErrorMessage(error) });
    }
  }

  #setHealth(health: ProxyHealth): void {
    const before = this.#health;
    if (isDeepStrictEqual(health, before)) return;
    this.#health = health;
    const { log, onHealth } = this.#options;
    if (health.error !== undefined) log("error", "failed to update the ingress proxy", { reason: health.error });
    for (const rejection of health.rejections ?? []) {
      if (before.rejections?.some((known) => isDeepStrictEqual(known, rejection)) === true) continue;
      log("warn", `the ingress proxy rejected a ${rejection.kind} and will not serve it`, {
        id: rejection.id,
        reason: rejection.reason,
      });
    }
    onHealth(health);
  }

  async #getStatus(): Promise<ProxyStatus> {
    const statistics = this.#hasRoutes ? await this.#driver?.getStatistics() : undefined;
    const acmeThumbprint = this.#acmeThumbprint;
    return { routes: Object.fromEntries(statistics ?? []), ...(acmeThumbprint !== undefined && { acmeThumbprint }) };
  }

  async #getUpdateStatus({ services }: ProxyUpdateRequest): Promise<ProxyUpdateStatus> {
    const isFinished = (): boolean =>
      services.every(({ id, version }) => {
        const item = this.#lastAttemptedAssignments?.get(`routes/${id}`);
        return item?.kind === "routes" && item.version >= version;
      });
    // The timeout only means that the update is still running.
    if (!isFinished())
      await withTimeout(updateReplyMs, this.#options.signal, (signal) => abortable(this.#job.idle(), signal)).catch(
        () => undefined,
      );
    const { error } = this.#health;
    return { isFinished: isFinished(), ...(error !== undefined && { error }) };
  }

  async #getAccessLog({
    serviceId,
    since,
    endedAfter = -1,
    limit,
  }: AccessLogRequest): Promise<readonly AccessLogEntry[]> {
    const all = (await this.#driver?.getAccessLog()) ?? [];
    const entries = all.filter(
      (entry) => entry.routeId.startsWith(`${serviceId}/`) && entry.time >= since && getEndTime(entry) > endedAfter,
    );
    return entries.slice(Math.max(0, entries.length - limit));
  }

  /**
   * Returns the tasks that still have requests in progress, or that can still receive new requests from the proxy. The
   * second case occurs if the leader's drain request arrives before the assignments that remove the task from the
   * proxy, or if the proxy is slow to apply them.
   */
  #listBusyTasks(request: ProxyDrainRequest): Promise<readonly TaskId[]> {
    return withTimeout(drainReplyMs, this.#options.signal, async (signal) => {
      try {
        await abortable(this.#job.request(), signal);
        return await abortable(this.#readBusyTasks(request), signal);
      } catch (error) {
        if (!signal.aborted) throw error;
        return request.tasks.map(({ id }) => id);
      }
    });
  }

  async #readBusyTasks({ tasks }: ProxyDrainRequest): Promise<readonly TaskId[]> {
    if (!this.#hasLeaderAssignments || this.#lastAttemptedAssignments === undefined) return tasks.map(({ id }) => id);
    const routedTaskIds = listRoutedTasks(this.#lastAttemptedAssignments);
    const busyAddresses = await this.#driver?.listBusyAddresses();
    return tasks
      .filter(({ id, address }) => routedTaskIds.has(id) || busyAddresses?.has(address) === true)
      .map(({ id }) => id);
  }
}

function hasRoutes(assignments: Assignments): boolean {
  return [...assignments.values()].some(({ kind }) => kind === "routes");
}

function listRoutedTasks(assignments: Assignments): ReadonlySet<TaskId> {
  const routes = [...assignments.values()].flatMap((item) => (item.kind === "routes" ? item.routes : []));
  return new Set(routes.flatMap(({ backends }) => backends.map(({ taskId }) => taskId)));
}

function truncateReason(rejection: Rejection): Rejection {
  return { ...rejection, reason: rejection.reason.slice(0, maxReasonLength) };
}
