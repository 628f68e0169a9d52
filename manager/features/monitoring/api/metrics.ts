import { getHostname } from "../../../../model/node/description.ts";
import { formatTaskName } from "../../../../model/service/service.ts";
import { getEnforcedMemoryLimit } from "../../../../model/service/unsupported-limits.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { HostUsage, TaskUsage } from "../../../../model/usage/usage.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { isMonitored } from "../../../api/metrics/services.ts";
import {
  type LabelledSample,
  type MetricFamily,
  type MetricGroup,
  renderGroup,
} from "../../../api/metrics/text-format.ts";
import { createUsageCollector } from "../io/usage-collector.ts";

type HostLabel = "node" | "node_id";
type TaskLabel = "node" | "service" | "task";
type HostSample = HostUsage & LabelledSample<HostLabel> & { readonly cores: number; readonly memorySize: number };
type TaskSample = TaskUsage & LabelledSample<TaskLabel> & { readonly memoryLimit: number };

const commonFamilies: readonly MetricFamily<HostUsage | TaskUsage>[] = [
  ["cpu_seconds_total", "Total CPU time in seconds", ({ counters }) => counters.cpu],
  ["memory_bytes", "Non-reclaimable memory in bytes", ({ usage }) => usage.memory],
  ["disk_read_bytes_total", "Total bytes read from disk", ({ counters }) => counters.read],
  ["disk_written_bytes_total", "Total bytes written to disk", ({ counters }) => counters.written],
  ["network_received_bytes_total", "Total bytes received over the network", ({ counters }) => counters.received],
  ["network_sent_bytes_total", "Total bytes sent over the network", ({ counters }) => counters.sent],
];
const hostGroup: MetricGroup<HostSample, HostLabel> = {
  prefix: "skein_machine",
  labelNames: ["node", "node_id"],
  families: [
    ...commonFamilies,
    ["cpu_cores", "Number of CPU cores on the host", ({ cores }) => cores],
    ["memory_size_bytes", "Total memory of the host in bytes", ({ memorySize }) => memorySize],
    ["disk_used_bytes", "Used space on the Docker Engine disk in bytes", ({ usage }) => usage.disk],
    ["disk_size_bytes", "Size of the Docker Engine disk in bytes", ({ diskSize }) => diskSize],
    [
      "image_store_bytes",
      "Disk space that the image store uses on the node, in bytes",
      ({ imageStoreBytes = 0 }) => imageStoreBytes,
    ],
  ],
};
const taskGroup: MetricGroup<TaskSample, TaskLabel> = {
  prefix: "skein_task",
  labelNames: ["node", "service", "task"],
  families: [
    ...commonFamilies,
    ["memory_limit_bytes", "Memory limit in bytes, or 0 if unlimited", ({ memoryLimit }) => memoryLimit],
    ["oom_kills_total", "Number of processes killed by the OOM killer", ({ oomKills }) => oomKills],
  ],
};

export const metricGroups = [taskGroup, hostGroup];

/** Collects resource usage from all nodes and renders it as metrics. */
export async function renderMetrics(manager: ManagerBackend, shouldQueryNodes: boolean): Promise<string> {
  if (!shouldQueryNodes) return "";
  const replies = await manager
    .getComponent(createUsageCollector)
    .current([...manager.view().nodes()].map(({ id }) => id));
  const view = manager.view();
  const hosts: HostSample[] = [];
  const tasks: TaskSample[] = [];
  for (const node of view.nodes()) {
    const reply = replies.get(node.id);
    if (reply === undefined) continue;
    const { nanoCpus = 0, memoryBytes: memorySize = 0 } = node.description ?? {};
    const hostname = getHostname(node);
    hosts.push({
      ...reply.machine,
      labels: { node: hostname, node_id: node.id },
      cores: nanoCpus / 1e9,
      memorySize,
    });
    for (const taskUsage of reply.tasks) {
      const task = view.task(asId(taskUsage.id));
      if (task?.nodeId !== node.id || !isMonitored(view, task.serviceLabels)) continue;
      const name = formatTaskName(task.serviceName, task.slot, node.id, task.id);
      const labels = { node: hostname, service: task.serviceName, task: name };
      tasks.push({ ...taskUsage, labels, memoryLimit: getEnforcedMemoryLimit(task.spec, node) });
    }
  }
  return renderGroup(hostGroup, hosts) + renderGroup(taskGroup, tasks);
}
