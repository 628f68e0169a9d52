import { setTimeout as delay } from "node:timers/promises";
import { type Api, getIfAllowed } from "../client/api/api.ts";
import { encodeFilters } from "../client/api/filters.ts";
import { CliError } from "../client/error.ts";
import { createRedrawer } from "../client/terminal.ts";
import { formatBytes } from "../client/text/size.ts";
import { compareNatural } from "../client/text/strings.ts";
import { truncate } from "../client/text/table.ts";
import type { Service, Task } from "../model/api/responses.ts";
import type { TaskUsageSummary } from "../model/usage/usage.ts";
import { type Context, command } from "./command.ts";
import { boolFlag } from "./flag.ts";
import { fetchDiskListing } from "./node/disks.ts";
import { getTaskName, resolveNames } from "./task-list.ts";
import { formatFlag, formatList, type Listing, printList } from "./template/list.ts";

/** An engine takes two seconds to measure a container, so stats requests run concurrently. */
const maxConcurrentStatsRequests = 64;
/** The refresh interval. Without this delay, the refresh loop would spin when there are no running tasks to measure. */
const refreshIntervalMs = 2_000;

export const top = command({
  usage: "top [OPTIONS] [SERVICE...]",
  summary: "Display the resource usage of tasks and disks",
  about:
    "Display the CPU, memory, network and disk usage of running tasks on all nodes, sorted by CPU usage. " +
    "100% CPU is one core. Network and disk values are per second. Without services and --format, a second table shows each node's free disk space, " +
    "and how much space volumes, images, logs and writable layers use. In a terminal, the display refreshes until you press Ctrl-C.",
  examples: [
    ["skein top", "Show the busiest tasks in the cluster"],
    ["skein top --no-stream web", "Show the usage of one service and exit"],
  ],
  next: "run 'skein service update' with --limit-cpu or --limit-memory to limit a service's usage",
  flags: {
    format: formatFlag("{{.Name}} {{.CPU}}"),
    "no-stream": boolFlag("Disable streaming and only show the first result"),
  },
  arguments: { min: 0 },
  run: async (context, values, names) => {
    const { terminal, signal } = context;
    const hasDisks = names.length === 0 && values.format === undefined;
    const fetchListings = async (): Promise<readonly [Listing, Listing | undefined]> => {
      const [usage, disks] = await Promise.all([fetchUsage(context, names), hasDisks && fetchDiskListing(context.api)]);
      return [buildUsageListing(usage), disks && disks.rows.length > 0 ? disks : undefined];
    };
    if (!terminal.isInteractive || values["no-stream"] === true || values.format !== undefined) {
      const [tasks, disks] = await fetchListings();
      printList(terminal, tasks, values);
      if (disks !== undefined) terminal.print(`\n${formatList(disks, {})}`);
      return 0;
    }
    const redraw = createRedrawer(terminal);
    for (;;) {
      const [tasks, disks] = await fetchListings();
      const diskLines = disks === undefined ? [] : ["", ...toLines(disks)].slice(0, terminal.height / 3);
      const lines = [...toLines(tasks).slice(0, terminal.height - 1 - diskLines.length), ...diskLines];
      redraw(lines.map((line) => truncate(line, terminal.width - 1)));
      await delay(refreshIntervalMs, undefined, { signal });
    }
  },
});

function toLines(listing: Listing): readonly string[] {
  return formatList(listing, {}).trimEnd().split("\n");
}

interface TaskUsageRow {
  readonly id: string;
  readonly name: string;
  readonly node: string;
  /** Undefined if the node does not respond or the container has exited. */
  readonly used: (Pick<TaskUsageSummary, "cpu" | "memory" | "memoryLimit"> & Partial<TaskUsageSummary>) | undefined;
}

function buildUsageListing(usageRows: readonly TaskUsageRow[]): Listing {
  const rows = usageRows.toSorted(
    (left, right) => (right.used?.cpu ?? -1) - (left.used?.cpu ?? -1) || compareNatural(left.name, right.name),
  );
  return {
    titles: {
      Name: "NAME",
      Node: "NODE",
      CPU: "CPU %",
      Memory: "MEMORY",
      Limit: "LIMIT",
      Network: "NET IN / OUT",
      Disk: "DISK READ / WRITE",
      ID: "ID",
    },
    table: "{{.Name}}\t{{.Node}}\t{{.CPU}}\t{{.Memory}}\t{{.Limit}}\t{{.Network}}\t{{.Disk}}",
    rows: rows.map(({ id, name, node, used }) => ({
      CPU: used === undefined ? "--" : `${(used.cpu * 100).toFixed(1)}%`,
      Disk: formatBytePair(used?.read, used?.written),
      ID: id,
      Limit: used === undefined ? "--" : formatBytes(used.memoryLimit),
      Memory: used === undefined ? "--" : formatBytes(used.memory),
      Name: name,
      Network: formatBytePair(used?.received, used?.sent),
      Node: node,
    })),
  };
}

function formatBytePair(first: number | undefined, second = 0): string {
  return first === undefined ? "--" : `${formatBytes(Math.round(first))} / ${formatBytes(Math.round(second))}`;
}

async function fetchUsage({ api }: Context, names: readonly string[]): Promise<readonly TaskUsageRow[]> {
  const ids = await Promise.all(
    names.map((name) => api.get<Service>(`/services/${encodeURIComponent(name)}`).then(({ ID }) => ID)),
  );
  const filters = encodeFilters([], { "desired-state": ["running"], ...(ids.length > 0 && { service: ids }) });
  const tasks = (await api.get<readonly Task[]>("/tasks", { filters })).filter(
    ({ Status }) => Status.State === "running",
  );
  const { serviceNames, nodeNames } = await resolveNames(api, tasks, true);
  const collectedUsage = new Map((await fetchCollectedUsage(api, ids)).map((use) => [use.id, use]));
  const usageRows: TaskUsageRow[] = [];
  for (let offset = 0; offset < tasks.length; offset += maxConcurrentStatsRequests) {
    const batch = tasks.slice(offset, offset + maxConcurrentStatsRequests).map(async (task) => ({
      id: task.ID,
      name: getTaskName(task, serviceNames),
      node: nodeNames.get(task.NodeID ?? "") ?? "",
      used:
        collectedUsage.get(task.ID) ?? (await fetchContainerUsage(api, task.Status.ContainerStatus?.ContainerID ?? "")),
    }));
    usageRows.push(...(await Promise.all(batch)));
  }
  return usageRows;
}

/** The relevant fields of `GET /containers/{id}/stats`. The values are missing after the container exits. */
interface ContainerStats {
  readonly read: string;
  readonly preread: string;
  readonly cpu_stats: { readonly cpu_usage: { readonly total_usage: number } };
  readonly precpu_stats: ContainerStats["cpu_stats"];
  readonly memory_stats: {
    readonly usage?: number;
    readonly limit?: number;
    readonly stats?: Readonly<Record<string, number>>;
  };
}

async function fetchContainerUsage(api: Context["api"], container: string): Promise<TaskUsageRow["used"]> {
  try {
    const stats = await api.get<ContainerStats>(`/containers/${container}/stats`, { stream: "false" });
    const { usage, limit = 0, stats: memoryStats = {} } = stats.memory_stats;
    const nanos = stats.cpu_stats.cpu_usage.total_usage - stats.precpu_stats.cpu_usage.total_usage;
    const ms = Date.parse(stats.read) - Date.parse(stats.preread);
    if (usage === undefined || !(ms > 0)) return undefined;
    // Like `docker stats`, exclude the inactive page cache from memory usage.
    const cache = memoryStats["total_inactive_file"] ?? memoryStats["inactive_file"] ?? 0;
    return { cpu: nanos / 1e6 / ms, memory: usage - cache, memoryLimit: limit };
  } catch (error) {
    if (error instanceof CliError) return undefined;
    throw error;
  }
}

/** Fetches the leader's metrics. For tasks without metrics, the caller falls back to the engine's stats endpoint. */
async function fetchCollectedUsage(api: Api, services: readonly string[]): Promise<readonly TaskUsageSummary[]> {
  const query = { services: services.join() };
  return (await getIfAllowed(api, "/skein/v1/usage/tasks", query)) ?? [];
}
