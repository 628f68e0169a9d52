import { omit } from "../../base/collections.ts";
import type { View } from "../cluster/view.ts";
import { getServiceSettings } from "../labels/settings.ts";
import { canaryLabels } from "../release/canary.ts";
import { getRequestedService, isCanaryPhase, isHeld } from "../release/hold.ts";
import type { ConfiguredService, Service, SharedSpec } from "../service/service.ts";
import type { PortConfig } from "../service/spec.ts";
import { canStay, isSame } from "../service/spec-equality.ts";
import { isReady, selectBackends } from "../task/backends.ts";
import type { ClosedPorts } from "../task/closed-ports.ts";
import { isCommand } from "../task/role.ts";
import { isLive, isTerminal, type Task } from "../task/task.ts";
import { type HttpRoute, parseStoredRoutes } from "./route.ts";
import { findServingRoute, isLessRestricted } from "./serving-route.ts";

type RoutePort = Pick<HttpRoute, "name" | "port">;
type TaskVersion = Pick<Task, "spec" | "specVersion" | "serviceLabels">;

/**
 * Returns the port on which the task serves the route. A task that an update has yet to replace keeps the port of its
 * own spec. If that spec had neither the route nor a predecessor, the route's current port is the best guess.
 */
export function getTaskPort(service: Service, route: HttpRoute, task: Task): number {
  return getOwnRoutes(service, task).find(({ name }) => name === route.name)?.port ?? route.port;
}

/** Returns the ports that the task was given only as a guess (see `getTaskPort`). The task can start without them. */
export function listOptionalPorts(service: Service, task: Task): readonly number[] {
  const ownRoutes = getOwnRoutes(service, task);
  return listTaskPorts(service, task).filter((port) => !ownRoutes.some((route) => route.port === port));
}

/** Returns the task's closed ports, without those that no route uses any longer. The node's report may be outdated. */
export function getClosedPorts(service: Service, task: Task): ClosedPorts | undefined {
  const { closedPorts } = task.status;
  if (closedPorts === undefined || !isLive(task) || task.away !== undefined) return undefined;
  const ports = listTaskPorts(service, task).filter((port) => closedPorts.ports.includes(port));
  return ports.length === 0 ? undefined : { ...closedPorts, ports };
}

/** Whether the task's node has reported that the task does not accept this route's connections. */
export function isRouteClosed(service: Service, route: HttpRoute, task: Task): boolean {
  return task.status.closedPorts?.ports.includes(getTaskPort(service, route, task)) === true;
}

/**
 * Returns the port that serves the route while the task has yet to open the port that a label change has set. The other
 * options of the route must be unchanged. Otherwise, the old port could be exposed without its password or allow list.
 */
export function findFallbackPort(service: Service, route: HttpRoute, task: Task): number | undefined {
  const { previousSpec } = service;
  const { closedPorts } = task.status;
  if (previousSpec === undefined || closedPorts === undefined || closedPorts.wasOpen === true) return undefined;
  const previous = getServiceSettings(previousSpec).routes.find(({ name }) => name === route.name);
  if (previous === undefined || closedPorts.ports.includes(previous.port)) return undefined;
  return isSame({ ...previous, port: route.port }, route) ? previous.port : undefined;
}

/**
 * Returns the route as the proxies must serve it. During a held update, which lasts indefinitely after a failure, the
 * old tasks still need their own protocol and paths. All other settings, such as access restrictions, apply at once.
 */
export function withServingBackendSettings(service: Service, route: HttpRoute): HttpRoute {
  if (!isHeld(service) || service.previousSpec === undefined || isPreview(service, route)) return route;
  const previous = findPredecessor(service.previousSpec, service.spec, route) ?? route;
  return {
    ...route,
    isHttp2: previous.isHttp2,
    stripPath: (previous.path === route.path ? previous : route).stripPath,
  };
}

/**
 * Returns the older route with the same name. For a renamed route or a new path, returns the route that served its URL,
 * unless that route's port would then get other paths, or be exposed with fewer restrictions.
 */
function findPredecessor(before: SharedSpec, after: SharedSpec, route: HttpRoute): HttpRoute | undefined {
  const { routes } = getServiceSettings(before);
  return (
    routes.find(({ name }) => name === route.name) ??
    route.hosts
      .flatMap((host) => findServingRoute(routes, host, route.path) ?? [])
      .filter(({ path, stripPath }) => path === route.path || !(stripPath || route.stripPath))
      .find((other) => !isLessRestricted({ labels: after.Labels, route }, { labels: before.Labels, route: other }))
  );
}

/** The preview route is an ordinary route except during a canary update. */
function isPreview(service: Service, { name }: HttpRoute): boolean {
  return (
    isHeld(service) &&
    isCanaryPhase(service.updateStatus.hold) &&
    name === service.spec.Labels[canaryLabels.previewRoute]
  );
}

/** Returns the tasks that the proxies use for the route. */
export function selectRouteTasks(service: Service, route: HttpRoute, tasks: readonly Task[]): readonly Task[] {
  return isPreview(service, route)
    ? tasks.filter((task) => isReady(task) && task.role.kind === "canary")
    : selectBackends(service, tasks);
}

export function countReadyBackends(service: Service, route: HttpRoute, tasks: readonly Task[]): number {
  return selectRouteTasks(service, route, tasks)
    .filter(isReady)
    .filter((task) => !isRouteClosed(service, route, task) || findFallbackPort(service, route, task) !== undefined)
    .length;
}

/** Returns `after` with the route ports of all older specs that still have tasks. Call this for every change of spec. */
export function withOlderRoutePorts(
  view: Pick<View, "tasksOfService">,
  before: ConfiguredService,
  after: ConfiguredService,
): ConfiguredService {
  const { spec, specVersion, previousSpec, previousSpecVersion } = before;
  // Return early without reading the tasks, so that scaling a large service stays cheap.
  const routes = [spec, after.spec, previousSpec ?? spec].map((each) => getServiceSettings(each).routes);
  if (before.olderRoutePorts === undefined && routes.every(({ length }) => length === 0)) return after;
  if (after.specVersion === specVersion && isSame(routes[0], routes[1])) return after;
  const versions = new Map<number, TaskVersion>();
  // A held update can create tasks from its previous spec at any time, so these versions matter even without tasks.
  if (isHeld(after)) {
    versions.set(specVersion, { spec: spec.TaskTemplate, specVersion, serviceLabels: spec.Labels });
    if (isHeld(before) && previousSpec !== undefined && previousSpecVersion !== undefined) {
      const { TaskTemplate, Labels } = previousSpec;
      versions.set(previousSpecVersion, {
        spec: TaskTemplate,
        specVersion: previousSpecVersion,
        serviceLabels: Labels,
      });
    }
  }
  for (const task of view.tasksOfService(before.id))
    if (!isTerminal(task) && !isCommand(task)) versions.set(task.specVersion, task);
  versions.delete(after.specVersion);
  const older = [...versions.values()].map((version) => ({
    specVersion: version.specVersion,
    routes: withInheritedPorts(getOwnRoutes(before, version), spec, after.spec),
  }));
  const hasRoutes = getServiceSettings(after.spec).routes.length > 0 || older.some(({ routes }) => routes.length > 0);
  const rest = omit(after, ["olderRoutePorts"]);
  return hasRoutes && older.length > 0 ? { ...rest, olderRoutePorts: older } : rest;
}

/** Gives each new route the port on which the older tasks have served its URL. */
function withInheritedPorts(own: readonly RoutePort[], before: SharedSpec, after: SharedSpec): readonly RoutePort[] {
  const ports = new Map(own.map(({ name, port }) => [name, port]));
  for (const route of getServiceSettings(after).routes.filter(({ name }) => !ports.has(name))) {
    const predecessor = findPredecessor(before, after, route);
    const port = predecessor && ports.get(predecessor.name);
    if (port !== undefined) ports.set(route.name, port);
  }
  return [...ports].map(([name, port]) => ({ name, port }));
}

function getOwnRoutes(service: Service, task: TaskVersion): readonly RoutePort[] {
  const { spec, specVersion, olderRoutePorts } = getRequestedService(service);
  if (task.specVersion === specVersion || canStay(task.spec, spec.TaskTemplate)) return getServiceSettings(spec).routes;
  const stored = olderRoutePorts?.find((older) => older.specVersion === task.specVersion);
  return stored?.routes ?? parseStoredRoutes(task.serviceLabels);
}

function listTaskPorts(service: Service, task: Task): readonly number[] {
  return [...new Set(getServiceSettings(service.spec).routes.map((route) => getTaskPort(service, route, task)))];
}

/**
 * Adds the target ports of the service's HTTP routes to the port list. They are added as ingress ports without a
 * published port. As a result, the scheduler and the workers connect the task to the routing
 * mesh, and wait until these ports are open.
 */
export function withHttpRoutePorts(
  ports: readonly PortConfig[],
  service: Service | undefined,
  task?: Task,
): readonly PortConfig[] {
  const routes = service === undefined ? [] : getServiceSettings(service.spec).routes;
  if (service === undefined || routes.length === 0 || (task !== undefined && isCommand(task))) return ports;
  const targets = task === undefined ? new Set(routes.map(({ port }) => port)) : listTaskPorts(service, task);
  return [
    ...ports,
    ...[...targets].map((TargetPort) => ({ Protocol: "tcp", TargetPort, PublishMode: "ingress" }) as const),
  ];
}

interface PortList {
  readonly ports: readonly PortConfig[];
}

/** Returns the ports added by `withHttpRoutePorts`. These are the only ingress ports that have no published port. */
export function listHttpRoutePorts({ ports }: PortList): readonly number[] {
  return ports
    .filter(({ PublishMode, PublishedPort }) => PublishMode === "ingress" && PublishedPort === undefined)
    .map(({ TargetPort }) => TargetPort);
}

export function hasHttpRoutePort(task: PortList): boolean {
  return listHttpRoutePorts(task).length > 0;
}
