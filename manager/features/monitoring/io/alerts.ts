import { nextBackoffDelay } from "../../../../base/backoff.ts";
import type { Clock } from "../../../../base/clock.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { AlertId } from "../../../../base/id.ts";
import type { Problem } from "../../../../model/api/live.ts";
import { type Alert, listAlertReceivers, type NotifiedProblem } from "../../../../model/cluster/alert.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { Controller, Job } from "../../../io/controller/controller.ts";
import type { FeaturePort, Notice } from "../../feature.ts";
import { type AlertMessage, buildWebhookRequest, type WebhookRequest } from "../alert-message.ts";

export interface AlertsPort extends Pick<FeaturePort, "findProblems" | "findNotices"> {
  readonly view: () => View;
  readonly clock: Pick<Clock, "now">;
  /** Rejects if the webhook did not accept the message. */
  readonly post: (request: WebhookRequest, signal: AbortSignal) => Promise<void>;
  readonly readTaskOutput: (taskId: string, signal: AbortSignal) => Promise<readonly string[]>;
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
}

const periodMs = 10_000;
/** A problem must last this long to trigger an alert, because deploys and restarts cause brief problems. */
const alertDelayMs = 30_000;
const maxRetryDelayMs = 600_000;

export function createAlertController(port: AlertsPort): Controller {
  return {
    name: "alerts",
    watches: ({ table }) => table === "alert",
    plan: ({ view }) => ({ jobs: listAlertReceivers(view).length > 0 ? [new AlertNotifier(port)] : [] }),
  };
}

/**
 * Notifies webhooks once when a problem starts and once when it is resolved. The alerts that were already sent are
 * stored with each webhook in the cluster state.
 */
export class AlertNotifier implements Job {
  readonly key = "notify";
  readonly repeatMs = periodMs;
  readonly failure = "failed to check for alerts";
  readonly #port: AlertsPort;
  /**
   * The time at which each problem last changed. This is the time when the problem appeared, or the time when an
   * already reported problem disappeared.
   */
  #changedAt = new Map<string, number>();
  readonly #backoffs = new Map<AlertId, { readonly until: number; readonly ms: number }>();

  constructor(port: AlertsPort) {
    this.#port = port;
  }

  /** Checks the cluster once, and sends each webhook the alerts that it has not received yet. */
  async run(signal: AbortSignal): Promise<void> {
    const { view, clock, findProblems, findNotices } = this.#port;
    const alerts = listAlertReceivers(view());
    const now = clock.now();
    const problems = new Map(findProblems(view(), now).map((problem) => [problem.id, problem]));
    const notifiedIds = new Set(alerts.flatMap((alert) => alert.told.map(({ id }) => id)));
    const changingIds = [...problems.keys()]
      .filter((id) => !notifiedIds.has(id))
      .concat([...notifiedIds].filter((id) => !problems.has(id)));
    this.#changedAt = new Map(changingIds.map((id) => [id, this.#changedAt.get(id) ?? now]));
    const hasAlertDelayElapsed = (id: string): boolean => now - (this.#changedAt.get(id) ?? now) >= alertDelayMs;
    // Skip the alert delay for a problem that was already sent to some webhook, so that a newly added webhook receives
    // the problem immediately.
    const shouldAlert = ({ id, isContinuous, since }: Problem): boolean =>
      notifiedIds.has(id) || hasAlertDelayElapsed(id) || (isContinuous === true && now - since >= alertDelayMs);
    const lasting = [...problems.values()].filter(shouldAlert);
    const isResolved = ({ id }: NotifiedProblem): boolean => !problems.has(id) && hasAlertDelayElapsed(id);
    const notices = findNotices(view(), now);
    await Promise.all(alerts.map((alert) => this.#notify(alert, { lasting, isResolved, notices, now }, signal)));
  }

  async #readOutput(alert: Alert, { task }: Problem, signal: AbortSignal): Promise<{ output?: readonly string[] }> {
    if (alert.includesLogs !== true || task === undefined) return {};
    return { output: await this.#port.readTaskOutput(task, signal) };
  }

  async #notify(alert: Alert, update: AlertUpdate, signal: AbortSignal): Promise<void> {
    const { now } = update;
    const backoff = this.#backoffs.get(alert.id);
    if (backoff !== undefined && backoff.until > now) return;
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
        await send({ kind: "notice", notice });
        notices = [...(notices ?? []).filter((sent) => update.notices.some(({ id }) => id === sent)), notice.id];
      }
      for (const problem of update.lasting.filter(({ id }) => !alert.told.some((sent) => sent.id === id))) {
        await send({ kind: "begins", problem, ...(await this.#readOutput(alert, problem, signal)) });
        notifiedIds = [...notifiedIds, { id: problem.id, title: problem.title, since: problem.since }];
      }
      for (const problem of alert.told.filter(update.isResolved)) {
        await send({ kind: "ends", problem, now });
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
      this.#backoffs.set(alert.id, { until: now + ms, ms });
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

interface AlertUpdate {
  readonly lasting: readonly Problem[];
  readonly isResolved: (problem: NotifiedProblem) => boolean;
  readonly notices: readonly Notice[];
  readonly now: number;
}
