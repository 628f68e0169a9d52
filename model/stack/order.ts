import { omit } from "../../base/collections.ts";
import { precondition } from "../../base/error.ts";
import { proxyPorts } from "../http/claims.ts";
import { isReservation } from "../http/reservation.ts";
import { isHttpLabel, parseStoredRoutes } from "../http/route.ts";
import { withStoppedLabel } from "../labels/stopped.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { DependencyGraph } from "./dependency-graph.ts";
import { addReleaseDependencies } from "./release-order.ts";
import { sortForRemoval } from "./removal-order.ts";
import { type Handover, listHandovers } from "./route-handover.ts";
import { listReservations, type ReservationSpec } from "./route-reservations.ts";
import { listAuthServices, listDataSources, type OrderedSpec } from "./spec.ts";

export type DeployStep =
  /**
   * - `write`: create or update the service.
   * - `reserve`: the same for an entry of `DeployOrder.reservations`.
   * - `stop`: free the service's ports, volumes and resources for a successor, but keep its routes.
   */
  | { readonly kind: "write" | "reserve" | "stop" | "remove"; readonly name: string }
  /** Wait until `running` have converged, without a monitor period, and the release commands of `released` have succeeded. */
  | { readonly kind: "wait"; readonly running: readonly string[]; readonly released: readonly string[] }
  /** Wait until all written services have converged, and have passed their monitor period. */
  | { readonly kind: "verify" }
  /** Remove the services that `listUnusedReservations` returns. */
  | { readonly kind: "unreserve" };

export interface OrderInput {
  readonly stack: string;
  readonly services: readonly { readonly spec: OrderedSpec; readonly dependsOn: readonly string[] }[];
  /** All current services of the stack. They refer to the `host` network by its name. */
  readonly existing: readonly OrderedSpec[];
  /** The names of the existing services to remove. */
  readonly pruned: readonly string[];
}

export interface DeployOrder {
  readonly steps: readonly DeployStep[];
  readonly reservations: readonly ReservationSpec[];
  readonly handovers: readonly Handover[];
  /** For a service with a release command, the services whose release commands run between that command and its rollout. */
  readonly laterReleases: ReadonlyMap<string, readonly string[]>;
}

/** Returns the steps of a deploy or rollback. Throws if there is a cycle, or if no order keeps protected routes protected. */
export function orderDeploy(input: OrderInput): DeployOrder {
  const { services, existing, pruned } = input;
  const specs = services.map(({ spec }) => spec);
  const orphans = existing.filter(({ Name }) => pruned.includes(Name));
  const allHandovers = listHandovers(specs, existing);
  const serving = orphans.filter((spec) => staysUntilSuccess(spec, specs, existing, allHandovers));
  const predecessors = orphans.filter(
    (spec) => !serving.includes(spec) && allHandovers.some(({ last }) => last === spec.Name),
  );
  const obsolete = orphans.filter((spec) => !serving.includes(spec) && !predecessors.includes(spec));
  const remaining = existing.filter((spec) => !obsolete.includes(spec));
  const handovers = obsolete.length === 0 ? allHandovers : listHandovers(specs, remaining);
  const reservations = listReservations(specs, remaining);

  const graph = new DependencyGraph(new Map(services.map(({ spec, dependsOn }) => [spec.Name, dependsOn])));
  for (const handover of handovers) addHandover(graph, handover, input);
  const portDonors = addPortDependencies(graph, specs, existing);
  addAuthDependencies(graph, specs, existing);
  const laterReleases = addReleaseDependencies(graph, { stack: input.stack, specs, existing, portDonors });

  const successors = handovers.filter(({ last }) => predecessors.some(({ Name }) => Name === last));
  const steps: readonly DeployStep[] = [
    ...predecessors.map(({ Name: name }) => ({ kind: "stop", name }) as const),
    ...toRemovals(obsolete),
    ...reservations.map(({ Name: name }) => ({ kind: "reserve", name }) as const),
    ...graph
      .listGroups()
      .flatMap((group) => [
        ...toWait(graph.listDependencies(group, "running"), graph.listDependencies(group, "released")),
        ...group.map((name) => ({ kind: "write", name }) as const),
      ]),
    ...toWait([...new Set(successors.map(({ first }) => first))], []),
    ...toRemovals(predecessors),
    ...(reservations.length > 0 || existing.some(isReservation) ? [{ kind: "unreserve" } as const] : []),
    { kind: "verify" },
    ...toRemovals(serving),
  ];
  return { steps, reservations, handovers, laterReleases };
}

/** Returns the spec that a `stop` step writes. */
export function toStoppedSpec(spec: ServiceSpec): ServiceSpec {
  return { ...withStoppedLabel(spec, true), EndpointSpec: omit(spec.EndpointSpec ?? {}, ["Ports"]) };
}

function toWait(running: readonly string[], released: readonly string[]): readonly DeployStep[] {
  return running.length + released.length === 0 ? [] : [{ kind: "wait", running, released }];
}

function toRemovals(specs: readonly OrderedSpec[]): readonly DeployStep[] {
  return sortForRemoval(specs.map((Spec) => ({ Spec }))).map(({ Spec }) => ({ kind: "remove", name: Spec.Name }));
}

/**
 * A pruned service keeps running until the deploy has succeeded, so that a deploy that fails or is aborted has not
 * removed it. The exceptions are a service that blocks another service, and one whose route would weaken a protected URL.
 */
function staysUntilSuccess(
  orphan: OrderedSpec,
  specs: readonly OrderedSpec[],
  existing: readonly OrderedSpec[],
  handovers: readonly Handover[],
): boolean {
  const findCurrent = ({ Name }: OrderedSpec): OrderedSpec | undefined => existing.find((spec) => spec.Name === Name);
  if (specs.some((spec) => blocks(orphan, spec, findCurrent(spec)))) return false;
  const hosts = listHosts(orphan);
  return (
    specs.flatMap(listHosts).some((host) => hosts.includes(host)) ||
    existing.some(({ Labels }) => listAuthServices(Labels).includes(orphan.Name)) ||
    !handovers.some(({ first, last }) => first === orphan.Name || last === orphan.Name)
  );
}

/** Whether `spec` takes over a port, data or a DNS name from the pruned service, or may need its reserved resources. */
function blocks(orphan: OrderedSpec, spec: OrderedSpec, current: OrderedSpec | undefined): boolean {
  const takesOver = (list: (each: OrderedSpec) => readonly string[]): boolean =>
    list(spec).some((item) => list(orphan).includes(item) && (current === undefined || !list(current).includes(item)));
  // The ports of a task on the host's network are unknown.
  const mayListen = (each: OrderedSpec): boolean => usesHostNetwork(each) || listPorts(each).length > 0;
  const hasUnknownPorts = current === undefined && [orphan, spec].some(usesHostNetwork);
  return (
    listPorts(orphan).some((port) => listPorts(spec).some((other) => conflicts(port, other))) ||
    (hasUnknownPorts && [orphan, spec].every(mayListen)) ||
    takesOver(listDataSources) ||
    takesOver(({ TaskTemplate }) => (TaskTemplate.Networks ?? []).flatMap(({ Aliases = [] }) => Aliases)) ||
    [orphan, spec].every(({ TaskTemplate }) => Object.values(TaskTemplate.Resources?.Reservations ?? {}).some(Boolean))
  );
}

function usesHostNetwork({ TaskTemplate }: OrderedSpec): boolean {
  return TaskTemplate.Networks?.some(({ Target }) => Target === "host") === true;
}

function listPorts({ EndpointSpec, Labels }: OrderedSpec): readonly string[] {
  return [
    ...(EndpointSpec?.Ports ?? []).flatMap(({ Protocol = "tcp", PublishedPort }) =>
      PublishedPort ? [`${Protocol}/${PublishedPort}`] : [],
    ),
    ...(Object.keys(Labels).some(isHttpLabel) ? Object.values(proxyPorts).map((port) => `route/${port}`) : []),
  ];
}

/** Routes share the proxy's ports with each other, but not with a published port. */
function conflicts(left: string, right: string): boolean {
  return left.replace("route", "tcp") === right || left === right.replace("route", "tcp");
}

function listHosts({ Labels }: OrderedSpec): readonly string[] {
  return parseStoredRoutes(Labels).flatMap(({ hosts }) => hosts);
}

function addHandover(graph: DependencyGraph, handover: Handover, { stack, pruned }: OrderInput): void {
  const { url, first, last, successor } = handover;
  const getKey = (name: string): string => name.slice(stack.length + 1);
  if (!graph.has(first) && (graph.has(last) || pruned.includes(last))) {
    throw precondition(
      `failed to move the protected route ${url}: ${first} would get its requests with fewer restrictions. ` +
        `Give ${getKey(successor)} a protected route for exactly this host and path until ${first} is removed`,
    );
  }
  if (!graph.has(last) || graph.addDependents(first, [last], "running")) return;
  throw precondition(
    `failed to move the protected route ${url} from ${last} to ${successor}: the route would have fewer restrictions in between, because ${first} must be deployed after ${last}. ` +
      `Move one route at a time, and remove depends_on from ${getKey(first)} for this deploy`,
  );
}

/**
 * A port that moves between services must be free first. A rollback needs the opposite order of its deploy. Returns the
 * services that pass on a port.
 */
function addPortDependencies(
  graph: DependencyGraph,
  specs: readonly OrderedSpec[],
  existing: readonly OrderedSpec[],
): readonly string[] {
  const donors: string[] = [];
  const portsAfter = new Map(specs.map((spec) => [spec.Name, listPorts(spec)]));
  for (const spec of existing) {
    const freed = listPorts(spec).filter((port) => portsAfter.get(spec.Name)?.includes(port) === false);
    if (freed.length === 0) continue;
    const takers = [...portsAfter].filter(([, ports]) =>
      ports.some((port) => freed.some((other) => conflicts(port, other))),
    );
    graph.addDependents(
      spec.Name,
      takers.map(([name]) => name),
      "released",
    );
    if (takers.length > 0) donors.push(spec.Name);
  }
  return donors;
}

/** A route that switches to a new authentication service would deny all requests until that service has started. */
function addAuthDependencies(
  graph: DependencyGraph,
  specs: readonly OrderedSpec[],
  existing: readonly OrderedSpec[],
): void {
  const labelsBefore = new Map(existing.map(({ Name, Labels }) => [Name, Labels]));
  for (const { Name, Labels } of specs) {
    // Protection for a public service must not wait.
    if (listAuthServices(labelsBefore.get(Name) ?? {}).length === 0) continue;
    for (const target of listAuthServices(Labels))
      if (graph.has(target) && !labelsBefore.has(target)) graph.addDependents(target, [Name], "running");
  }
}
