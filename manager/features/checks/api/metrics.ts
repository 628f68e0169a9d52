import { type CheckName, checkNames } from "../../../../model/labels/checks.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { isReplica } from "../../../../model/release/hold.ts";
import { isRunning } from "../../../../model/task/task.ts";
import type { ReadBackend } from "../../../api/backend.ts";
import { listMonitoredServices } from "../../../api/metrics/services.ts";
import { type LabelledSample, type MetricGroup, renderGroup } from "../../../api/metrics/text-format.ts";

type Label = "service" | "slot" | "node";

interface Sample extends LabelledSample<Label> {
  readonly isPassing: boolean;
}

function createGroup(name: CheckName): MetricGroup<Sample, Label> {
  const help = `1 if a running task passes its ${name} check, or 0 if the check fails or the task's node is down`;
  return {
    prefix: "skein_task",
    labelNames: ["service", "slot", "node"],
    families: [[name, help, ({ isPassing }) => Number(isPassing)]],
  };
}

export const metricGroups = checkNames.map(createGroup);

export function renderMetrics(manager: ReadBackend): string {
  const view = manager.view();
  const tasks = listMonitoredServices(view)
    .flatMap(({ id }) => [...view.tasksOfService(id)])
    .filter((task) => task.status.checks !== undefined && isReplica(task) && isRunning(task));
  const render = (name: CheckName): string => {
    const samples = tasks.flatMap(({ serviceName, slot, nodeId, away, status }): Sample[] => {
      const result = status.checks?.[name];
      if (result === undefined || nodeId === undefined) return [];
      const labels = { service: serviceName, slot: `${slot}`, node: getNodeName(view, nodeId) };
      return [{ labels, isPassing: result.isPassing && away === undefined }];
    });
    // A start-first update runs two tasks of a slot on one node, and Prometheus rejects a repeated series.
    const series = [...Map.groupBy(samples, ({ labels }) => JSON.stringify(labels)).values()].flatMap(
      (group) => group.find(({ isPassing }) => isPassing) ?? group.slice(0, 1),
    );
    return series.length === 0 ? "" : renderGroup(createGroup(name), series);
  };
  return checkNames.map(render).join("");
}
