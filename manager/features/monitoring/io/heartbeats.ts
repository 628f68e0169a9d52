import { getErrorMessage } from "../../../../base/error.ts";
import { type Alert, isHeartbeat } from "../../../../model/cluster/alert.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { Controller, Job } from "../../../io/controller/controller.ts";
import { buildWebhookRequest } from "../alert-message.ts";
import { findHeartbeatObstacle } from "../heartbeat-obstacle.ts";
import type { AlertsPort } from "./alerts.ts";

type HeartbeatPort = Pick<AlertsPort, "view" | "post" | "submit"> & { readonly self: NodeId };

const periodMs = 60_000;
/** A quick retry keeps one lost request from raising the monitor's alarm. */
const retryMs = 15_000;

/** Requests each heartbeat URL while the cluster works. */
export function createHeartbeatController(port: HeartbeatPort): Controller {
  const createJob = (alert: Alert): Job => ({
    key: alert.id,
    repeatMs: periodMs,
    getRetryMs: () => retryMs,
    failure: "failed to request a heartbeat URL; retrying",
    logFields: { webhook: alert.id },
    run: (signal) => sendHeartbeat(port, alert, signal),
  });
  return {
    name: "heartbeats",
    watches: ({ table }) => table === "alert" || table === "cluster" || table === "node" || table === "task",
    plan: ({ view }) => {
      const alerts = [...view.alerts()].filter(isHeartbeat);
      const isDue = alerts.length > 0 && findHeartbeatObstacle(view, port.self) === undefined;
      return { jobs: isDue ? alerts.map(createJob) : [] };
    },
  };
}

async function sendHeartbeat({ view, post, submit }: HeartbeatPort, alert: Alert, signal: AbortSignal): Promise<void> {
  const failure = await post(buildWebhookRequest(alert, { kind: "greeting" }), signal).then(
    () => undefined,
    getErrorMessage,
  );
  signal.throwIfAborted();
  const stored = [...view().alerts()].find(({ id }) => id === alert.id);
  const isGreeted = failure === undefined;
  if (stored?.failure !== failure || stored?.isGreeted !== isGreeted)
    await submit(
      { kind: "recordAlertDelivery", id: alert.id, told: [], isGreeted, ...(!isGreeted && { failure }) },
      signal,
    );
  if (!isGreeted) throw new Error(failure);
}
