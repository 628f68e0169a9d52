import { asId } from "../../base/id.ts";
import { getHostname } from "../../model/node/description.ts";
import { formatTaskName } from "../../model/service/service.ts";
import { getEnforcedMemoryLimit } from "../../model/service/unsupported-limits.ts";
import type { MachineUsage, TaskUsage } from "../../model/usage/usage.ts";
import type { ManagerPort } from "./port.ts";

type Family<Of> = readonly [name: string, help: string, value: (of: Of) => number];
type Labelled = { readonly labels: string };
type OfMachine = MachineUsage & Labelled & { readonly cores: number; readonly memorySize: number };
type OfTask = TaskUsage & Labelled & { readonly memoryLimit: number };

const common: readonly Family<MachineUsage | TaskUsage>[] = [
  ["cpu_seconds_total", "Total CPU time in seconds", ({ counters }) => counters.cpu],
  ["memory_bytes", "Non-reclaimable memory in bytes", ({ usage }) => usage.memory],
  ["disk_read_bytes_total", "Total bytes read from disk", ({ counters }) => counters.read],
  ["disk_written_bytes_total", "Total bytes written to disk", ({ counters }) => counters.written],
  ["network_received_bytes_total", "Total bytes received over the network", ({ counters }) => counters.received],
  ["network_sent_bytes_total", "Total bytes sent over the network", ({ counters }) => counters.sent],
];
const ofMachines: readonly Family<OfMachine>[] = [
  ...common,
  ["cpu_cores", "Number of CPU cores on the host", ({ cores }) => cores],
  ["memory_size_bytes", "Total memory of the host in bytes", ({ memorySize }) => memorySize],
  ["disk_used_bytes", "Used space on the Docker Engine disk in bytes", ({ usage }) => usage.disk],
  ["disk_size_bytes", "Size of the Docker Engine disk in bytes", ({ diskSize }) => diskSize],
];
const ofTasks: readonly Family<OfTask>[] = [
  ...common,
  ["memory_limit_bytes", "Memory limit in bytes, or 0 if unlimited", ({ memoryLimit }) => memoryLimit],
  ["oom_kills_total", "Number of processes killed by the OOM killer", ({ oomKills }) => oomKills],
];

/**
 * Collects resource usage from all nodes and renders it as metrics. The text is built directly, because a registry
 * would keep an object in the leader's memory for each of tens of thousands of lines.
 */
export async function usageMetrics(manager: ManagerPort): Promise<string> {
  const replies = await manager.usage.current([...manager.view().nodes()].map(({ id }) => id));
  const view = manager.view();
  const machines: OfMachine[] = [];
  const tasks: OfTask[] = [];
  for (const node of view.nodes()) {
    const reply = replies.get(node.id);
    if (reply === undefined) continue;
    const { nanoCpus = 0, memoryBytes: memorySize = 0 } = node.description ?? {};
    const where = label("node", getHostname(node));
    machines.push({
      ...reply.machine,
      labels: `${where},${label("node_id", node.id)}`,
      cores: nanoCpus / 1e9,
      memorySize,
    });
    for (const used of reply.tasks) {
      const task = view.task(asId(used.id));
      if (task?.nodeId !== node.id) continue;
      const name = formatTaskName(task.serviceName, task.slot, node.id, task.id);
      const labels = `${where},${label("service", task.serviceName)},${label("task", name)}`;
      tasks.push({ ...used, labels, memoryLimit: getEnforcedMemoryLimit(task.spec, node) });
    }
  }
  return textOf("skein_machine", ofMachines, machines) + textOf("skein_task", ofTasks, tasks);
}

function textOf<Of extends Labelled>(prefix: string, families: readonly Family<Of>[], all: readonly Of[]): string {
  const parts = families.map(([suffix, help, value]) => {
    const name = `${prefix}_${suffix}`;
    const lines = all.map((one) => `${name}{${one.labels}} ${value(one)}\n`);
    return `# HELP ${name} ${help}\n# TYPE ${name} ${name.endsWith("_total") ? "counter" : "gauge"}\n${lines.join("")}`;
  });
  return parts.join("");
}

function label(name: string, value: string): string {
  return `${name}="${value.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}
