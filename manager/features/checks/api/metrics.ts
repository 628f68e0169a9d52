import { type CheckName, checkNames } from "../../../../model/labels/checks.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { isReplica } from "../../../../model/release/hold.ts";
import { isRunning } from "../../../../model/task/task.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { listMonitoredServices } from "../../../api/metrics/services.ts";
import { formatLabel, renderFamilies } from "../../../api/metrics/text-format.ts";

interface Sample {
  readonly labels: string;
  readonly isPassing: boolean;
}

export function renderMetrics(manager: ReadBackend): string {
  const view = manager.view();
  const tasks = listMonitoredServices(view)
    .flatMap(({ id }) => [...view.tasksOfService(id)])
    .filter((task) => task.status.checks !== undefined && isReplica(task) && isRunning(task));
  const render = (name: CheckName): string => {
    const samples = tasks.flatMap(({ serviceName, slot, nodeId, away, status }): Sample[] => {
      const result = status.checks?.[name];
      if (result === undefined || nodeId === undefined) return [];
      const labels = Object.entries({ service: serviceName, slot: `${slot}`, node: getNodeName(view, nodeId) })
        .map(([label, value]) => formatLabel(label, value))
        .join();
      return [{ labels, isPassing: result.isPassing && away === undefined }];
    });
    // A start-first update runs two tasks of a slot on one node, and Prometheus rejects a repeated series.
    const series = [...Map.groupBy(samples, ({ labels }) => labels)].map(([labels, group]) => ({
      labels,
      isPassing: group.some(({ isPassing }) => isPassing),
    }));
    if (series.length === 0) return "";
    const help = `Whether the task passes its ${name} check on a reachable node`;
    return renderFamilies<Sample>("skein_task", [[name, help, ({ isPassing }) => Number(isPassing)]], series);
  };
  return checkNames.map(render).join("");
}
