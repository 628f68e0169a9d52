import { nextBackoffDelay } from "../../../../base/backoff.ts";
import type { Clock, MonotonicTime } from "../../../../base/clock.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { Problem } from "../../../../model/api/live.ts";
import { type Alert, listAlertReceivers, type NotifiedProblem } from "../../../../model/cluster/alert.ts";
import { getTimeIfClockWasBehind } from "../../../../model/cluster/clock-jump.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { AlertId } from "../../../../model/shared/id.ts";
import { asId } from "../../../../model/shared/id.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import type { Controller, Job } from "../../../io/controller/controller.ts";
import { isAwaitingTasks } from "../../../problems/task-problem.ts";
import type { FeaturePort, Notice } from "../../feature.ts";
import { type AlertMessage, buildWebhookRequest, labelForDrill, type WebhookRequest } from "../alert-message.ts";
import { ProblemHistory } from "../problem-history.ts";
import { getWebhookProblemId } from "../webhook-problems.ts";

export interface AlertsPort extends Pick<FeaturePort, "findProblems" | "findNotices"> {
  readonly view: () => View;
  readonly clock: Clock;
  /** Rejects if the webhook did not accept the message. */
  readonly post: (request: WebhookRequest, signal: AbortSignal) => Promise<void>;
  readonly readTaskOutput: (taskId: string, signal: AbortSignal) => Promise<readonly string[]>;
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
}

const periodMs = 10_000;
const maxRetryDelayMs = 600_000;

export function createAlertController(port: AlertsPort): Controller {
  return {
    name: "alerts",
    watches: ({ table }) => table === "alert",
    plan: ({ view }) => ({ jobs: listAlertReceivers(view).length > 0 ? [new AlertNotifier(port)] : [] }),
  };
}

/**
 * Notifies webhooks when a problem starts, changes its level, and is resolved. The alerts that were already sent are
 * stored with each webhook in the cluster state.
 */
export class AlertNotifier implements Job {
  readonly key = "notify";
  readonly repeatMs = periodMs;
  readonly failure = "failed to check for alerts";
  readonly #port: AlertsPort;
  readonly #history = new ProblemHistory();
  readonly #backoffs = new Map<AlertId, { readonly until: number; readonly ms: number }>();

  constructor(port: AlertsPort) {
    this.#port = port;
  }

  /** Checks the cluster once, and sends each webhook the alerts that it has not received yet. */
  async run(signal: AbortSignal): Promise<void> {
    const { view, clock, findProblems, findNotices } = this.#port;
    const alerts = listAlertReceivers(view());
    const [now, monotonic] = [clock.now(), clock.monotonic()];
    // Webhooks receive a failed stack revision as a notice.
    const problems = findProblems(view(), now).filter(
      ({ about }) => about.kind !== "stack" && !isPreview(view(), about),
    );
    const ids = new Set(problems.map(({ id }) => id));
    const sentToAny = alerts.flatMap(({ told }) => told);
    const endedIds = sentToAny.filter((sent) => hasEnded(view(), ids, sent)).map(({ id }) => id);
    this.#history.record(problems, endedIds, { now, monotonic });
    const notices = findNotices(view(), now).filter(({ about }) => !isPreview(view(), about));
    await Promise.all(alerts.map((alert) => this.#notify(alert, { sentToAny, notices, monotonic }, signal)));
  }

  async #readOutput(alert: Alert, { task }: Problem, signal: AbortSignal): Promise<{ output?: readonly string[] }> {
    if (alert.includesLogs !== true || task === undefined) return {};
    return { output: await this.#port.readTaskOutput(task, signal) };
  }

  async #notify(alert: Alert, update: AlertUpdate, signal: AbortSignal): Promise<void> {
    const { monotonic } = update;
    const backoff = this.#backoffs.get(alert.id);
    // A successful test clears the failure, which ends the backoff.
    if (alert.failure !== undefined && backoff !== undefined && backoff.until > monotonic) return;
    let { told: notifiedIds, notices, isGreeted } = alert;
    let failure: string | undefined;
    const send = async (message: AlertMessage): Promise<void> =>
      this.#port.post(buildWebhookRequest(alert, message), signal);
    try {
      if (!isGreeted) await send({ kind: "greeting" });
      isGreeted = true;
      for (const notice of update.notices.filter(
        ({ id, at }) => at >= alert.meta.createdAt && !notices?.includes(id),
      )) {
        await send({ kind: "notice", notice: labelForDrill(this.#port.view(), notice) });
        notices = [...(notices ?? []).filter((sent) => update.notices.some(({ id }) => id === sent)), notice.id];
      }
      for (const problem of this.#history.listDue(alert.told, update.sentToAny)) {
        // A webhook that can receive its own delivery problem no longer has that problem.
        if (problem.id === getWebhookProblemId(alert)) continue;
        const { id, level, title, about, reporter } = problem;
        const since = alert.told.find((sent) => sent.id === id)?.since ?? this.#history.getStart(problem);
        const output = await this.#readOutput(alert, problem, signal);
        await send({ kind: "begins", problem: { ...problem, since }, ...output });
        const nodeId = about.kind === "node" ? about.id : reporter;
        const notified = { id, level, title, since, ...(nodeId !== undefined && { nodeId }) };
        notifiedIds = [...notifiedIds.filter((sent) => sent.id !== id), notified];
      }
      for (const problem of alert.told) {
        const endedAt = this.#history.getEnd(problem);
        if (endedAt === undefined) continue;
        const isDurationKnown = getTimeIfClockWasBehind(this.#port.view().cluster(), problem.since) === problem.since;
        const ended = labelForDrill(this.#port.view(), problem);
        await send({ kind: "ends", problem: ended, ...(isDurationKnown && { now: endedAt }) });
        notifiedIds = notifiedIds.filter(({ id }) => id !== problem.id);
      }
      this.#backoffs.delete(alert.id);
    } catch (error) {
      if (signal.aborted) return;
      failure = getErrorMessage(error);
      // Reset the backoff if the webhook accepted some messages before it failed, because the failure is then probably
      // just a rate limit.
      const ms = nextBackoffDelay(
        { first: periodMs, max: maxRetryDelayMs },
        notifiedIds === alert.told ? backoff?.ms : undefined,
      );
      this.#backoffs.set(alert.id, { until: monotonic + ms, ms });
    }
    const isDeliveryStateUnchanged =
      notifiedIds === alert.told && isGreeted === alert.isGreeted && failure === alert.failure;
    if (isDeliveryStateUnchanged && notices === alert.notices) return;
    const command = {
      kind: "recordAlertDelivery",
      id: alert.id,
      told: notifiedIds,
      ...(notices !== undefined && { notices }),
      isGreeted,
      ...(failure !== undefined && { failure }),
    } as const;
    // If this write fails, the next leader sends a duplicate alert, which is better than a lost alert.
    await this.#port.submit(command, signal).catch(() => undefined);
  }
}

/**
 * Whether a problem is over. A problem also disappears when its node goes down, while the next task is starting, and
 * while a standby copy that is not yet too old waits for a successful refresh.
 */
function hasEnded(view: View, currentIds: ReadonlySet<string>, { id, nodeId }: NotifiedProblem): boolean {
  return (
    !currentIds.has(id) &&
    !currentIds.has(`node-down/${nodeId}`) &&
    !isAwaitingTasks(view, id) &&
    !isAwaitingRefresh(view, id)
  );
}

function isAwaitingRefresh(view: View, problemId: string): boolean {
  return [...view.standbys()].some(
    ({ serviceId, slot, error, capturedAt, retiredAt }) =>
      problemId === `standby/${serviceId}/${slot}` &&
      retiredAt === undefined &&
      (error !== undefined || capturedAt === undefined),
  );
}

/** A preview sends no alerts. The dashboard still shows its problems. */
function isPreview(view: View, { kind, id, name }: Problem["about"]): boolean {
  if (kind === "swarm") return view.stack(name)?.preview !== undefined;
  return kind === "service" && findPreview(view, view.service(asId(id))?.spec.Labels ?? {}) !== undefined;
}

interface AlertUpdate {
  readonly sentToAny: readonly NotifiedProblem[];
  readonly notices: readonly Notice[];
  readonly monotonic: MonotonicTime;
}
