import type { Clock, Instant } from "../../../base/clock.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { NodeId, ServiceId } from "../../../base/id.ts";
import { wait } from "../../../base/io/wait.ts";
import { accessLogTailMax } from "../../../model/api/route-responses.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Change, View } from "../../../model/cluster/view.ts";
import { listIngressNodes } from "../../../model/http/ingress-node.ts";
import { type AccessLogRequest, getEndTime } from "../../../model/http/node-status.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import { parseAccessLog } from "../../../model/parse/proxy-message.ts";
import type { Canary } from "../../../model/release/canary.ts";
import {
  getAttemptKey,
  getRequestedService,
  type HeldService,
  isCanaryPhase,
  isHeld,
} from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import { isAvailable, isDesiredAlive, type Task } from "../../../model/task/task.ts";
import { type CanaryObservation, evaluateCanary } from "../../plan/release/canary-decision.ts";

export interface CanaryPort {
  readonly view: () => View;
  readonly clock: Pick<Clock, "now">;
  /** Rejects if the node does not respond. */
  readonly readAccessLog: (node: NodeId, request: AccessLogRequest, signal: AbortSignal) => Promise<unknown>;
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
  readonly log: (message: string, fields: Record<string, unknown>) => void;
}

const periodMs = 2_000;
const replyTimeoutMs = 3_000;
/** The name under which automatic decisions appear in the audit log. */
const auditName = "skein.canary";

/** Counts the requests and errors of the canary tasks during one update attempt. */
interface Tally {
  readonly attempt: string;
  /** The time of the first reply from any proxy. */
  since: Instant | undefined;
  requests: number;
  errors: number;
  /**
   * For each proxy, the position up to which its access log has been read. The position is the end time of a request,
   * according to the proxy's clock.
   */
  readonly cursors: Map<NodeId, number>;
}

/**
 * Promotes canary updates that stay healthy, and marks an update as failed if its tasks return too many errors. Errors
 * are counted from the proxies' access logs, which record the task that served each request. The counts are kept only
 * in memory.
 */
export class CanaryMonitor {
  readonly #port: CanaryPort;
  readonly #tallies = new Map<ServiceId, Tally>();
  #isRunning = false;

  constructor(port: CanaryPort) {
    this.#port = port;
  }

  /** Whether `run` must be called after this change. */
  static isAffectedBy(change: Change): boolean {
    return change.table === "service" && change.row !== undefined && getMonitoredCanary(change.row) !== undefined;
  }

  /** Runs until no update needs monitoring. Returns at once if the monitor is already running. */
  async run(signal: AbortSignal): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    while (!signal.aborted && this.#listServices().length > 0) {
      await this.runOnce(signal);
      await wait(periodMs, signal).catch(() => undefined); // Rejects only when the leader stops, which ends the loop.
    }
    this.#tallies.clear();
    this.#isRunning = false;
  }

  async runOnce(signal: AbortSignal): Promise<void> {
    const services = this.#listServices();
    for (const id of this.#tallies.keys()) if (!services.some((service) => service.id === id)) this.#tallies.delete(id);
    const check = (service: HeldService): Promise<void> =>
      this.#check(service, signal).catch((error: unknown) => {
        if (signal.aborted) return;
        this.#port.log("failed to check canary tasks", { service: service.spec.Name, error: getErrorMessage(error) });
      });
    await Promise.all(services.map(check));
  }

  #listServices(): readonly HeldService[] {
    return [...this.#port.view().services()]
      .map(getRequestedService)
      .filter(isHeld)
      .filter((service) => getMonitoredCanary(service));
  }

  async #check(service: HeldService, signal: AbortSignal): Promise<void> {
    const { view, clock, submit } = this.#port;
    const canary = getMonitoredCanary(service);
    if (canary === undefined) return;
    const responses = await this.#countResponses(service, canary, signal);
    // Read the tasks after the proxies have replied, because a canary task may have been replaced in the meantime.
    const tasks = this.#listCanaryTasks(service).filter(isDesiredAlive);
    const isObserving = view().service(service.id)?.updateStatus?.hold?.phase === "canary_observing";
    const running = isObserving && tasks.every(isAvailable) ? tasks : [];
    const decision = evaluateCanary(canary, { running, responses }, clock.now());
    if (decision.kind === "wait") return;
    const kind = decision.kind === "promote" ? "promoteService" : "failCanary";
    const { reason } = decision;
    await submit({ kind, id: service.id, attempt: getAttemptKey(service), reason, by: auditName }, signal);
  }

  #listCanaryTasks({ id, specVersion }: Service): readonly Task[] {
    const tasks = [...this.#port.view().tasksOfService(id)];
    return tasks.filter((task) => task.canary !== undefined && task.specVersion === specVersion);
  }

  async #countResponses(
    service: HeldService,
    canary: Canary,
    signal: AbortSignal,
  ): Promise<CanaryObservation["responses"]> {
    const isRouted = canary.receivesTraffic || canary.previewRoute !== undefined;
    if (!isRouted || getServiceSettings(service.spec).routes.length === 0) return undefined;
    const attempt = getAttemptKey(service);
    const existingTally = this.#tallies.get(service.id);
    const tally: Tally =
      existingTally?.attempt === attempt
        ? existingTally
        : { attempt, since: undefined, requests: 0, errors: 0, cursors: new Map() };
    this.#tallies.set(service.id, tally);
    const proxies = listIngressNodes(this.#port.view()).filter(({ status }) => status.state === "ready");
    const replies = await Promise.allSettled(proxies.map(({ id }) => this.#readProxy(id, service, tally, signal)));
    const isCurrent = replies.some(({ status }) => status === "fulfilled");
    const now = this.#port.clock.now();
    if (isCurrent) tally.since ??= now;
    return { requests: tally.requests, errors: tally.errors, since: tally.since ?? now, isCurrent };
  }

  async #readProxy(node: NodeId, service: Service, tally: Tally, signal: AbortSignal): Promise<void> {
    const cursor = tally.cursors.get(node);
    // Use a proxy's first reply only to initialize the cursor. Earlier requests are not counted, because they may have
    // gone to another task that had the same address.
    const limit = cursor === undefined ? 1 : accessLogTailMax;
    const timeout = AbortSignal.any([signal, AbortSignal.timeout(replyTimeoutMs)]);
    const request = { serviceId: service.id, since: 0, endedAfter: cursor ?? 0, limit };
    const entries = parseAccessLog(await this.#port.readAccessLog(node, request, timeout));
    const last = entries.at(-1);
    tally.cursors.set(node, last === undefined ? (cursor ?? 0) : getEndTime(last));
    if (cursor === undefined) return;
    const addresses = new Set(
      this.#listCanaryTasks(service)
        .filter(isDesiredAlive)
        .flatMap((task) => task.gatewayAddress ?? []),
    );
    for (const entry of entries) {
      if (entry.status < 0 || !addresses.has(entry.taskAddress ?? "")) continue;
      tally.requests += 1;
      if (entry.status >= 500) tally.errors += 1;
    }
  }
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
