import type { View } from "../../../model/cluster/view.ts";
import { formatTaskName } from "../../../model/service/service.ts";
import { isBackend, isUnconfirmed, selectBackends } from "../../../model/task/backends.ts";
import { describeMissingPrimary, describeUnready, passesPrimaryCheck } from "../../../model/task/checks.ts";
import { isRunning, type Task, taskStates } from "../../../model/task/task.ts";
import type { ReadBackend } from "../backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../call.ts";
import { createIngressLookup } from "../convert/ingress-attachment.ts";
import { convertTask, getReportedDesiredState } from "../convert/task.ts";
import { type Filters, hasLabels, matchesAny, parseBooleanFilter, parseEnumFilter, readFilters } from "../filters.ts";
import { jsonList } from "../http/json-list.ts";
import { findContainer, findNode, findService, findTask } from "../rows.ts";

export function taskRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/tasks", "view", listTasks),
    readRoute("/tasks/:id", "view", getTask),
    readRoute("/skein/v1/containers/:id", "admin", getContainer),
  ];
}

const taskFilterKeys = ["id", "name", "label", "service", "node", "desired-state", "runtime", "_up-to-date"];

async function listTasks(manager: ReadBackend, { query, headers }: Call): Promise<ApiResponse> {
  const filters = readFilters(query, taskFilterKeys);
  const view = manager.view();
  const now = manager.now();
  const services = new Set(filters.get("service")?.map((key) => findService(view, key).id));
  const nodes = new Set(filters.get("node")?.map((key) => findNode(view, key).id));
  const states = parseEnumFilter(filters, "desired-state", Object.keys(taskStates));
  const upToDate = parseBooleanFilter(filters, "_up-to-date");
  // Most calls filter by service, so use the index of tasks by service if possible.
  const candidates = services.size === 0 ? view.tasks() : [...services].flatMap((id) => [...view.tasksOfService(id)]);
  const matchesFilters = (task: Task): boolean =>
    (nodes.size === 0 || (task.nodeId !== undefined && nodes.has(task.nodeId))) &&
    (states.length === 0 || states.includes(getReportedDesiredState(task, now))) &&
    (upToDate === undefined || manager.isUpToDate(task) === upToDate) &&
    matches(task, filters);
  const ingressOf = createIngressLookup(view);
  const isDockerProgress = upToDate === true && headers["user-agent"]?.startsWith("Docker-Client/") === true;
  return jsonList([...candidates], (task) =>
    matchesFilters(task)
      ? convertTask(isDockerProgress ? toProgressTask(view, task) : task, {
          networkOf: (id) => view.network(id),
          ingressOf,
          keepsTraffic: keepsTraffic(view, task),
          now,
        })
      : undefined,
  );
}

/** `docker` reports that a service has converged once its tasks run, so it sees a task as starting until the checks pass. */
function toProgressTask(view: View, task: Task): Task {
  const { status, serviceId, away } = task;
  if (status.checks === undefined || !isRunning(task) || away !== undefined) return task;
  const error =
    describeUnready(task) ??
    (status.checks.primary && describeMissingPrimary([...view.tasksOfService(serviceId)].filter(isRunning)));
  return error === undefined ? task : { ...task, status: { ...status, state: "starting", error } };
}

async function getTask(manager: ReadBackend, { params }: Call): Promise<ApiResponse> {
  const view = manager.view();
  const now = manager.now();
  const task = findTask(view, params["id"] ?? "");
  return json(
    200,
    convertTask(task, {
      networkOf: (id) => view.network(id),
      ingressOf: createIngressLookup(view),
      keepsTraffic: keepsTraffic(view, task),
      now,
    }),
  );
}

function keepsTraffic(view: View, task: Task): boolean {
  if (!isUnconfirmed(task)) return false;
  const service = view.service(task.serviceId);
  const tasks = [...view.tasksOfService(task.serviceId)];
  // The search for a backend usually ends early, which keeps the list of a large service fast.
  if (service === undefined || (!passesPrimaryCheck(task) && tasks.some(isBackend))) return false;
  return selectBackends(service, tasks).some(({ id }) => id === task.id);
}

/** Finds the node and task of a swarm container. */
async function getContainer(manager: ReadBackend, { params }: Call): Promise<ApiResponse> {
  const { id, nodeId, status } = findContainer(manager.view(), params["id"] ?? "");
  return json(200, { ID: status.containerId, NodeID: nodeId, TaskID: id });
}

function matches(task: Task, filters: Filters): boolean {
  const name = formatTaskName(task.serviceName, task.slot, task.nodeId, task.id);
  return (
    matchesAny(filters, "id", (value) => task.id.startsWith(value)) &&
    matchesAny(filters, "name", (value) => name.startsWith(value)) &&
    (filters.has("runtime")
      ? matchesAny(filters, "runtime", (value) => task.spec.Runtime === value)
      : task.spec.Runtime === "container") &&
    (!filters.has("label") || hasLabels(filters, "label", { ...task.spec.ContainerSpec.Labels, ...task.serviceLabels }))
  );
}
