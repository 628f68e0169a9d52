import type { Instant } from "../../../../base/clock.ts";
import { listIngressNodes } from "../../../../model/http/ingress-node.ts";
import { getServiceSettings } from "../../../../model/labels/settings.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import { taskTrafficQuery } from "../../../../model/parse/node-queries.ts";
import type { Canary } from "../../../../model/release/canary.ts";
import {
  getAttemptKey,
  getRequestedService,
  type HeldService,
  isCanaryPhase,
  isHeld,
} from "../../../../model/release/hold.ts";
import type { Service } from "../../../../model/service/service.ts";
import type { NodeId, ServiceId } from "../../../../model/shared/id.ts";
import { isAvailable, isDesiredAlive, type Task } from "../../../../model/task/task.ts";
import { type Controller, type Job, type LeaderPort, runWithTimeout } from "../../../io/controller/controller.ts";
import { type CanaryTraffic, evaluateCanary } from "../canary-decision.ts";
import { ProxyTally, sumCounts } from "../canary-tally.ts";

type CanaryPort = Pick<LeaderPort, "view" | "clock" | "queryClientOf" | "submit">;

const periodMs = 2_000;
const replyTimeoutMs = 3_000;
/** The name under which automatic decisions appear in the audit log. */
const auditName = "skein.canary";

/** Counts the requests and errors of the canary tasks during one update attempt. */
interface Tally {
  /** The time of the first query. */
  readonly since: Instant;
  readonly proxies: Map<NodeId, ProxyTally>;
  /** The number of responses at the last query. */
  responses: number;
  stalledSince: Instant | undefined;
}

/**
 * Promotes canary updates that stay healthy, and marks an update as failed if too many requests to its tasks fail. The
 * proxies count the requests of each task. The leader keeps the totals only in memory.
 */
export function createCanaryController(port: CanaryPort): Controller {
  return {
    name: "canaries",
    watches: ({ table, row }) => table === "service" && row !== undefined && getMonitoredCanary(row) !== undefined,
    plan: ({ view }) => {
      const services = [...view.services()].map(getRequestedService).filter(isHeld).filter(getMonitoredCanary);
      return { jobs: services.map((service) => new CanaryMonitor(port, service)) };
    },
  };
}

/** Monitors one update attempt. */
class CanaryMonitor implements Job {
  readonly key: string;
  readonly repeatMs = periodMs;
  readonly failure = "failed to check canary tasks";
  readonly logFields: { readonly service: string };
  readonly getRetryMs = (): number => periodMs;
  readonly #port: CanaryPort;
  readonly #serviceId: ServiceId;
  #tally: Tally | undefined;

  constructor(port: CanaryPort, service: HeldService) {
    this.key = getJobKey(service);
    this.logFields = { service: service.spec.Name };
    this.#port = port;
    this.#serviceId = service.id;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { view, clock, submit } = this.#port;
    const stored = view().service(this.#serviceId);
    const service = stored && getRequestedService(stored);
    if (service === undefined || !isHeld(service) || getJobKey(service) !== this.key) return;
    const canary = getMonitoredCanary(service);
    if (canary === undefined) return;
    const traffic = await this.#countRequests(service, canary, signal);
    // Read the tasks after the proxies have replied, because a canary task may have been replaced in the meantime.
    const tasks = this.#listCanaryTasks(service).filter(isDesiredAlive);
    const isObserving = view().service(service.id)?.updateStatus?.hold?.phase === "canary_observing";
    const running = isObserving && tasks.every(isAvailable) ? tasks : [];
    const decision = evaluateCanary(canary, { running, traffic }, clock.now());
    if (decision.kind === "wait") return;
    const kind = decision.kind === "promote" ? "promoteService" : "failCanary";
    const { reason } = decision;
    const author = { by: auditName, isAutomatic: true } as const;
    await submit({ kind, id: service.id, attempt: getAttemptKey(service), reason, ...author }, signal);
  }

  #listCanaryTasks({ id, specVersion }: Service): readonly Task[] {
    const tasks = [...this.#port.view().tasksOfService(id)];
    return tasks.filter((task) => task.role.kind === "canary" && task.specVersion === specVersion);
  }

  async #countRequests(service: HeldService, canary: Canary, signal: AbortSignal): Promise<CanaryTraffic | undefined> {
    const { view, clock } = this.#port;
    const isRouted = canary.receivesTraffic || canary.previewRoute !== undefined;
    if (!isRouted || getServiceSettings(service.spec).routes.length === 0) return undefined;
    this.#tally ??= { since: clock.now(), proxies: new Map(), responses: 0, stalledSince: undefined };
    const tally = this.#tally;
    // A proxy that is not running sends no requests, so its reply is not needed.
    const nodes = listIngressNodes(view()).filter(
      ({ status, description }) => status.state === "ready" && description?.proxy?.error === undefined,
    );
    const read = ({ id }: Node): Promise<ProxyTally> =>
      runWithTimeout(clock, replyTimeoutMs, signal, (timeout) => this.#readProxy(id, service, tally, timeout));
    const replies = await Promise.allSettled(nodes.map(read));
    const current = replies.flatMap((reply) => (reply.status === "fulfilled" ? [reply.value] : []));
    // The requests that were waiting on a node that no longer replies may have been answered since.
    const counts = sumCounts(
      [...tally.proxies.values()].map((proxy) =>
        current.includes(proxy) ? proxy.counts : { ...proxy.counts, waiting: 0 },
      ),
    );
    const isStalled = counts.waiting > 0 && counts.responses === tally.responses;
    tally.stalledSince = isStalled ? (tally.stalledSince ?? clock.now()) : undefined;
    tally.responses = counts.responses;
    return {
      ...counts,
      since: tally.since,
      stalledSince: tally.stalledSince,
      silentNodes: nodes.filter((_, index) => replies[index]?.status === "rejected").map(getHostname),
      isCurrent: current.length > 0,
      isUnreachable: current.some(({ isUnreachable }) => isUnreachable),
    };
  }

  async #readProxy(node: NodeId, service: Service, { proxies }: Tally, signal: AbortSignal): Promise<ProxyTally> {
    const proxy = proxies.get(node) ?? new ProxyTally();
    proxies.set(node, proxy);
    const reply = await taskTrafficQuery.send(this.#port.queryClientOf(node), { serviceId: service.id }, signal);
    const addresses = this.#listCanaryAddresses(service);
    proxy.addCounters(reply.filter(({ address }) => addresses.has(address)));
    return proxy;
  }

  #listCanaryAddresses(service: Service): ReadonlySet<string> {
    const tasks = this.#listCanaryTasks(service).filter(isDesiredAlive);
    return new Set(tasks.flatMap((task) => task.gatewayAddress ?? []));
  }
}

function getJobKey(service: HeldService): string {
  return `${service.id}/${getAttemptKey(service)}`;
}

/**
 * Returns the service's canary settings if its update is in a canary phase and the leader must monitor the error rate.
 * Never throws.
 */
function getMonitoredCanary(service: Service): Canary | undefined {
  if (!isHeld(service) || service.removedAt !== undefined) return undefined;
  const { hold } = service.updateStatus;
  if (!isCanaryPhase(hold) || hold.phase === "canary_failed") return undefined;
  try {
    const { canary } = getServiceSettings(service.spec);
    return canary?.maxErrorRate === undefined ? undefined : canary;
  } catch {
    return undefined; // A label is invalid. The planner quarantines such a service.
  }
}
