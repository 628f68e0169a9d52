import { isHeartbeat } from "../../../model/cluster/alert.ts";
import type { ManagerFeature } from "../feature.ts";
import { labelDrillProblems } from "./alert-message.ts";
import { checkMonitoring } from "./api/doctor.ts";
import { commands } from "./commands.ts";
import { createAlertController } from "./io/alerts.ts";
import { createHeartbeatController } from "./io/heartbeats.ts";
import { QuorumAlertFile } from "./io/quorum-alert-file.ts";
import { QuorumAlerts } from "./io/quorum-alerts.ts";
import { readTaskOutput } from "./io/task-output.ts";
import { createUsageCollector, createUsageController } from "./io/usage-collector.ts";
import { post } from "./io/webhook.ts";

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [
    createAlertController({
      ...port,
      post,
      findProblems: (view, now) => labelDrillProblems(view, port.findProblems(view, now)),
      readTaskOutput: (task, signal) => readTaskOutput(port, task, signal),
    }),
    createHeartbeatController({ ...port, post }),
    createUsageController(port.clock, port.getComponent(createUsageCollector)),
  ],
  checkCluster: checkMonitoring,
  findWorkToSuspend: (view) => ([...view.alerts()].some(isHeartbeat) ? { SuspendedHeartbeats: true } : undefined),
  createMonitor: ({ options, ...port }) =>
    new QuorumAlerts({ ...port, post, file: new QuorumAlertFile(options.quorumAlertPath, options.clusterId) }),
};
