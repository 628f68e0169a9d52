import { type Alert, isHeartbeat, listAlertReceivers } from "../../../../model/cluster/alert.ts";
import type { Node } from "../../../../model/node/node.ts";
import type { Problem } from "../../../api/doctor/report.ts";
import type { DoctorPort } from "../../../api/doctor/run.ts";
import { findTwoManagersAdvice } from "../../../problems/quorum-problem.ts";

const noWebhook: Problem = {
  cause: "no webhook receives alerts",
  fix: "add a webhook with `skein alert add URL`",
  isWarning: true,
};

const noHeartbeat: Problem = {
  cause: "no monitor would report the loss of the whole cluster",
  fix: "create a check at an external monitoring service, and run `skein alert add --heartbeat URL`",
  isWarning: true,
};

/** Warns if the cluster has two managers, or if its alerts or heartbeats reach no receiver. */
export async function checkMonitoring(
  nodes: readonly Node[],
  { manager, report }: Pick<DoctorPort, "manager" | "report">,
): Promise<void> {
  const view = manager.view();
  const advice = findTwoManagersAdvice([...view.nodes()]);
  if (advice !== undefined) {
    const fix = `${advice.fix} with \`${advice.command}\``;
    report.addForCluster("node", nodes, { cause: advice.cause, fix, isWarning: true });
  }
  const webhooks = listAlertReceivers(view);
  const heartbeats = [...view.alerts()].filter(isHeartbeat);
  report.addForCluster("alerts", nodes, webhooks.length === 0 ? noWebhook : findDeliveryProblem(webhooks));
  report.addForCluster("alerts", nodes, heartbeats.length === 0 ? noHeartbeat : findDeliveryProblem(heartbeats));
}

/** Names the receiver by its ID, because its URL is a credential. */
function findDeliveryProblem(receivers: readonly Alert[]): Problem | undefined {
  const failed = receivers.find(({ failure }) => failure !== undefined);
  if (failed === undefined) return undefined;
  return {
    cause: `the last delivery to ${failed.id} failed (${failed.failure})`,
    fix: "check its URL in `skein alert ls`, and that the managers can reach it",
    isWarning: true,
  };
}
