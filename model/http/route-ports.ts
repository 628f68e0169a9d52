import { getServiceSettings } from "../labels/settings.ts";
import { getRequestedService } from "../release/hold.ts";
import type { Service } from "../service/service.ts";
import type { PortConfig } from "../service/spec.ts";
import { isSame } from "../service/spec-equality.ts";
import type { Task } from "../task/task.ts";
import type { HttpRoute } from "./route.ts";

/**
 * Returns the port on which the task serves the route. If an update changes both the port and the container spec, tasks
 * that have not been replaced yet keep the previous port.
 */
export function getTaskPort(service: Service, route: HttpRoute, task: Task): number {
  const { spec, specVersion, previousSpec, previousSpecVersion } = getRequestedService(service);
  if (previousSpec === undefined || task.specVersion === specVersion || task.specVersion !== previousSpecVersion)
    return route.port;
  const { port = route.port } = getServiceSettings(previousSpec).routes.find(({ name }) => name === route.name) ?? {};
  const needsPreviousPort =
    port !== route.port && !isSame(previousSpec.TaskTemplate.ContainerSpec, spec.TaskTemplate.ContainerSpec);
  return needsPreviousPort ? port : route.port;
}

/**
 * Adds the target ports of the service's HTTP routes to the port list. They are added as ingress ports without a
 * published port. As a result, the scheduler and the workers (including older versions) connect the task to the routing
 * mesh, and wait until these ports are open.
 */
export function withHttpRoutePorts(
  ports: readonly PortConfig[],
  service: Service | undefined,
  task?: Task,
): readonly PortConfig[] {
  const routes = service === undefined ? [] : getServiceSettings(service.spec).routes;
  if (service === undefined || routes.length === 0 || task?.release !== undefined) return ports;
  const targets = new Set(routes.map((route) => (task === undefined ? route.port : getTaskPort(service, route, task))));
  return [
    ...ports,
    ...[...targets].map((TargetPort) => ({ Protocol: "tcp", TargetPort, PublishMode: "ingress" }) as const),
  ];
}

/**
 * Whether the list contains a port added by `withHttpRoutePorts`. These are the only ingress ports that have no published
 * port.
 */
export function hasHttpRoutePort({ ports }: { readonly ports: readonly PortConfig[] }): boolean {
  return ports.some(({ PublishMode, PublishedPort }) => PublishMode === "ingress" && PublishedPort === undefined);
}
