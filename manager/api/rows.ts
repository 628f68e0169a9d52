import type { View } from "../../model/cluster/view.ts";
import type { Network } from "../../model/network/network.ts";
import { getHostname } from "../../model/node/description.ts";
import type { Node } from "../../model/node/node.ts";
import { findNodesByHostname } from "../../model/node/rejoin.ts";
import type { Config, Secret } from "../../model/service/secret.ts";
import { formatTaskName, type Service } from "../../model/service/service.ts";
import { asId } from "../../model/shared/id.ts";
import { isCommand } from "../../model/task/role.ts";
import type { Task } from "../../model/task/task.ts";
import { findByIdOrName } from "./find.ts";

/*
 * Looks up objects that are visible to clients by name or ID. Objects that are being removed (`removedAt`) are hidden.
 * The full ID is tried first, because scanning 100,000 tasks on every call would be slow.
 */

export function findService(view: View, key: string): Service {
  const exactMatch = view.service(asId(key)) ?? view.serviceByName(key);
  if (exactMatch !== undefined && isVisibleService(exactMatch)) return exactMatch;
  return findByIdOrName(key, {
    kind: "service",
    rows: listVisibleServices(view),
    id: (row) => row.id,
    name: (row) => row.spec.Name,
  });
}

export function listVisibleServices(view: View): Service[] {
  return [...view.services()].filter(isVisibleService);
}

/** False for removed services and for the internal services that represent standalone containers (attachedTo). */
function isVisibleService({ removedAt, attachedTo }: Service): boolean {
  return removedAt === undefined && attachedTo === undefined;
}

export function findTask(view: View, key: string): Task {
  return (
    view.task(asId(key)) ??
    findByIdOrName(key, { kind: "task", rows: view.tasks(), id: (row) => row.id, name: () => undefined })
  );
}

/**
 * Finds a container's task by container ID, ID prefix, container name, or the task name shown by `service ps`. If
 * several tasks share a name such as "web.1", prefers the running task, then the newest. Throws NOT_FOUND or AMBIGUOUS.
 */
export function findContainer(view: View, key: string): Task {
  const [, owner = "", last = ""] = /^(.+)\.([^.]+)$/.exec(key) ?? [];
  const taskById = view.task(asId(last));
  if (taskById?.status.containerId !== undefined && getFullTaskName(taskById) === key) return taskById;
  const service = view.serviceByName(last === "canary" ? owner.replace(/\.\d+$/, "") : owner);
  const candidates = [...(service === undefined ? [] : view.tasksOfService(service.id))].filter(
    (task) => task.status.containerId !== undefined && getListedTaskName(task) === key,
  );
  const [best] = candidates.sort(
    (a, b) => Number(isRunning(b)) - Number(isRunning(a)) || b.meta.createdAt - a.meta.createdAt,
  );
  if (best !== undefined) return best;
  const rows = /^[0-9a-f]+$/.test(key) ? view.tasks() : [];
  // Exclude standalone containers, which are accessible only through the API of their own node.
  const id = ({ spec, status }: Task): string => (spec.Runtime === "attachment" ? "" : (status.containerId ?? ""));
  return findByIdOrName(key, { kind: "container", rows, id, name: () => undefined });
}

/** Returns the name that `skein service ps` shows, such as "web.1", "web.1.canary" or "web.release". */
export function getListedTaskName(task: Task): string {
  if (isCommand(task)) return `${task.serviceName}.${task.role.kind}`;
  const name = getFullTaskName(task).slice(0, -task.id.length - 1);
  return task.role.kind !== "canary" ? name : `${name}.canary`;
}

function getFullTaskName({ serviceName, slot, nodeId, id }: Task): string {
  return formatTaskName(serviceName, slot, nodeId, id);
}

function isRunning({ status }: Task): boolean {
  return status.state === "running";
}

/** Finds a node by ID or hostname. If a host has left and joined again, its hostname refers to the newer node. */
export function findNode(view: View, key: string): Node {
  const exactMatch = view.node(asId(key));
  if (exactMatch !== undefined) return exactMatch;
  const taskById = findNodesByHostname(view.nodes(), key);
  const rows = taskById.length > 0 ? taskById : view.nodes();
  return findByIdOrName(key, { kind: "node", rows, id: (row) => row.id, name: getHostname });
}

export function findNetwork(view: View, key: string): Network {
  const exactMatch = view.network(asId(key));
  if (exactMatch !== undefined && exactMatch.removedAt === undefined) return exactMatch;
  const rows = [...view.networks()].filter((network) => network.removedAt === undefined);
  return findByIdOrName(key, { kind: "network", rows, id: (row) => row.id, name: (row) => row.spec.Name });
}

export function findSecret(view: View, key: string): Secret {
  const exactMatch = view.secret(asId(key));
  return (
    exactMatch ??
    findByIdOrName(key, { kind: "secret", rows: view.secrets(), id: (row) => row.id, name: (row) => row.spec.Name })
  );
}

export function findConfig(view: View, key: string): Config {
  const exactMatch = view.config(asId(key));
  return (
    exactMatch ??
    findByIdOrName(key, { kind: "config", rows: view.configs(), id: (row) => row.id, name: (row) => row.spec.Name })
  );
}
