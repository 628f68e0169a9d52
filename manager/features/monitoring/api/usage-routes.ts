import { omit } from "../../../../base/collections.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import { diskUsageQuery } from "../../../../model/parse/disk-usage.ts";
import { getEnforcedMemoryLimit } from "../../../../model/service/unsupported-limits.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import type { NodeDiskUsage } from "../../../../model/usage/disk.ts";
import type { NodeUsageSummary, TaskUsageSummary } from "../../../../model/usage/usage.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json } from "../../../api/call.ts";
import { jsonList } from "../../../api/http/json-list.ts";
import { findNode, findService, findTask } from "../../../api/rows.ts";
import type { UsageSubject } from "../io/usage-collector.ts";
import { createUsageCollector } from "../io/usage-collector.ts";

/**
 * Routes for the CPU, memory, disk and network usage of nodes, services and tasks, both current and over the last hour
 * or day.
 */
export function usageRoutes(): readonly ClusterRoute[] {
  return [
    { method: "GET", path: "/skein/v1/usage/nodes", role: "view", handle: listNodes },
    { method: "GET", path: "/skein/v1/usage/tasks", role: "view", handle: listTasks },
    { method: "GET", path: "/skein/v1/usage/disks", role: "view", handle: listDisks },
    chartRoute("nodes", (view, key) => ({ node: findNode(view, key).id })),
    chartRoute("services", (view, key) => ({ service: findService(view, key).id })),
    chartRoute("tasks", (view, key) => {
      const { id, nodeId = asId("") } = findTask(view, key);
      return { node: nodeId, task: id };
    }),
  ];
}

function chartRoute(noun: string, find: (view: View, key: string) => UsageSubject): ClusterRoute {
  const handle = async (manager: ManagerBackend, { params, query }: Call): Promise<ApiResponse> => {
    const span = query.get("span") ?? "hour";
    if (span !== "hour" && span !== "day") {
      throw new SkeinError("BAD_REQUEST", { reason: `invalid span ${JSON.stringify(span)}: use "hour" or "day"` });
    }
    return json(
      200,
      await manager.getComponent(createUsageCollector).chart(find(manager.view(), params["id"] ?? ""), span),
    );
  };
  return { method: "GET", path: `/skein/v1/${noun}/:id/usage`, role: "view", handle };
}

async function listNodes(manager: ManagerBackend): Promise<ApiResponse> {
  const machines = [...(await manager.getComponent(createUsageCollector).machines())];
  return jsonList(machines, ([id, { usage, diskSize }]): NodeUsageSummary => ({ id, ...usage, diskSize }));
}

/** A node waits at most five seconds for its measurement. */
const diskTimeoutMs = 8_000;

async function listDisks(manager: ManagerBackend, { caller, signal }: Call): Promise<ApiResponse> {
  const timeout = AbortSignal.any([signal, AbortSignal.timeout(diskTimeoutMs)]);
  const describe = async (node: Node): Promise<NodeDiskUsage> => {
    const disk = await diskUsageQuery.send(manager.queryClientOf(node.id), null, timeout).catch(() => undefined);
    // The largest item may belong to another stack than the caller's.
    const contents = caller.stacks !== undefined && disk?.contents && { contents: omit(disk.contents, ["largest"]) };
    return { id: node.id, hostname: getHostname(node), ...(disk && { disk: { ...disk, ...contents } }) };
  };
  return json(200, await Promise.all([...manager.view().nodes()].map(describe)));
}

/** Lists the usage of running tasks, optionally limited to the comma-separated `services` parameter. */
async function listTasks(manager: ManagerBackend, { query }: Call): Promise<ApiResponse> {
  const view = manager.view();
  const keys = query.get("services")?.match(/[^,]+/g) ?? [];
  const services = new Set(keys.map((key) => findService(view, key).id));
  const tasks = services.size === 0 ? [...view.tasks()] : [...services].flatMap((id) => [...view.tasksOfService(id)]);
  const running = new Map(tasks.filter(({ status }) => status.state === "running").map((task) => [task.id, task]));
  const nodes = new Set([...running.values()].flatMap(({ nodeId }) => nodeId ?? []));
  const found: TaskUsageSummary[] = [];
  for (const [node, reply] of await manager.getComponent(createUsageCollector).current([...nodes])) {
    const row = view.node(node);
    for (const { id, usage } of reply.tasks) {
      const task = running.get(asId(id));
      if (task?.nodeId !== node) continue;
      const { disk: _, ...used } = usage;
      const memoryLimit = getEnforcedMemoryLimit(task.spec, row) || (row?.description?.memoryBytes ?? 0);
      found.push({ id, ...used, memoryLimit });
    }
  }
  return jsonList(found, (usage) => usage);
}
