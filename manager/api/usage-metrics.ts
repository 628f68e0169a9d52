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
  ["cpu_seconds_total", "Processor time", ({ counters }) => counters.cpu],
  ["memory_bytes", "Memory that cannot be freed", ({ usage }) => usage.memory],
  ["disk_read_bytes_total", "Read from disks", ({ counters }) => counters.read],
  ["disk_written_bytes_total", "Written to disks", ({ counters }) => counters.written],
  ["network_received_bytes_total", "Received from networks", ({ counters }) => counters.received],
  ["network_sent_bytes_total", "Sent to networks", ({ counters }) => counters.sent],
];
const ofMachines: readonly Family<OfMachine>[] = [
  ...common,
  ["cpu_cores", "Cores of the machine", ({ cores }) => cores],
  ["memory_size_bytes", "Memory of the machine", ({ memorySize }) => memorySize],
  ["disk_used_bytes", "In use on the engine's disk", ({ usage }) => usage.disk],
  ["disk_size_bytes", "Size of the engine's disk", ({ diskSize }) => diskSize],
];
const ofTasks: readonly Family<OfTask>[] = [
  ...common,
  ["memory_limit_bytes", "0 without a limit", ({ memoryLimit }) => memoryLimit],
  ["oom_kills_total", "Processes that the kernel has killed for lack of memory", ({ oomKills }) => oomKills],
];

/**
 * Asks all nodes what they and their tasks use. The text is written here, because a registry would keep an object for each of
 * tens of thousands of lines in the leader's memory.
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
