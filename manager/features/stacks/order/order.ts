import { omit } from "../../../../base/collections.ts";
import { filterPausably, flatMapPausably, type Pausable } from "../../../../base/pausable.ts";
import { proxyPorts } from "../../../../model/http/claims.ts";
import { isReservation } from "../../../../model/http/reservation.ts";
import { isHttpLabel, parseStoredRoutes } from "../../../../model/http/route.ts";
import { withStoppedLabel } from "../../../../model/labels/stopped.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { precondition } from "../../../../model/shared/error.ts";
import type { DeployStep } from "../../../../model/stack/deploy-step.ts";
import { sortForRemoval } from "../../../../model/stack/removal-order.ts";
import { listReservations, type ReservationSpec } from "../../../../model/stack/route-reservations.ts";
import { listAuthServices, listDataSources, type OrderedSpec } from "../../../../model/stack/spec.ts";
import { DependencyGraph } from "./dependency-graph.ts";
import { addReleaseDependencies } from "./release-order.ts";
import { type Handover, listHandovers } from "./route-handover.ts";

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
export function* orderDeploy(input: OrderInput): Pausable<DeployOrder> {
  const { services, existing, pruned } = input;
  const specs = services.map(({ spec }) => spec);
  const prunedNames = new Set(pruned);
  const orphans = existing.filter(({ Name }) => prunedNames.has(Name));
  const allHandovers = yield* listHandovers(specs, existing);
  const serving = orphans.length === 0 ? [] : yield* listServingOrphans(orphans, specs, existing, allHandovers);
  const [servingSpecs, lastNames] = [new Set(serving), new Set(allHandovers.map(({ last }) => last))];
  const predecessors = orphans.filter((spec) => !servingSpecs.has(spec) && lastNames.has(spec.Name));
  const obsolete = new Set(orphans.filter((spec) => !servingSpecs.has(spec) && !lastNames.has(spec.Name)));
  const remaining = existing.filter((spec) => !obsolete.has(spec));
  const handovers = obsolete.size === 0 ? allHandovers : yield* listHandovers(specs, remaining);
  const reservations = yield* listReservations(specs, remaining);

  const graph = new DependencyGraph(new Map(services.map(({ spec, dependsOn }) => [spec.Name, dependsOn])));
  for (const handover of handovers) {
    addHandover(graph, handover, input);
    yield;
  }
  const portDonors = yield* addPortDependencies(graph, specs, existing);
  yield* addAuthDependencies(graph, specs, existing);
  const laterReleases = yield* addReleaseDependencies(graph, { stack: input.stack, specs, existing, portDonors });

  const successors = handovers.filter(({ last }) => predecessors.some(({ Name }) => Name === last));
  const steps: readonly DeployStep[] = [
    ...predecessors.map(({ Name: name }) => ({ kind: "stop", name }) as const),
    ...(yield* toRemovals([...obsolete])),
    ...reservations.map(({ Name: name }) => ({ kind: "reserve", name }) as const),
    ...(yield* flatMapPausably(yield* graph.listGroups(), (group) => [
      ...toWait(graph.listDependencies(group, "running"), graph.listDependencies(group, "released")),
      ...group.map((name) => ({ kind: "write", name }) as const),
    ])),
    ...toWait([...new Set(successors.map(({ first }) => first))], []),
    ...(yield* toRemovals(predecessors)),
    ...(reservations.length > 0 || existing.some(isReservation) ? [{ kind: "unreserve" } as const] : []),
    { kind: "verify" },
    ...(yield* toRemovals(serving)),
    // The placeholder of a service that was removed earlier stays for as long as a pruned public route does.
    ...(serving.length > 0 && existing.some(isReservation) ? [{ kind: "unreserve" } as const] : []),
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

function* toRemovals(specs: readonly OrderedSpec[]): Pausable<readonly DeployStep[]> {
  return (yield* sortForRemoval(specs.map((Spec) => ({ Spec })))).map(({ Spec }) => ({
    kind: "remove",
    name: Spec.Name,
  }));
}

/**
 * A pruned service keeps running until the deploy has succeeded, so that a deploy that fails or is aborted has not
 * removed it. The exceptions are a service that blocks another service, and one whose route would weaken a protected URL.
 */
function* listServingOrphans(
  orphans: readonly OrderedSpec[],
  specs: readonly OrderedSpec[],
  existing: readonly OrderedSpec[],
  handovers: readonly Handover[],
): Pausable<readonly OrderedSpec[]> {
  const blocks = yield* createBlockingCheck(specs, existing);
  const hosts = new Set(yield* flatMapPausably(specs, listHosts));
  const authServices = new Set(existing.flatMap(({ Labels }) => listAuthServices(Labels)));
  const ordered = new Set(handovers.flatMap(({ first, last }) => [first, last]));
  return yield* filterPausably(
    orphans,
    (orphan) =>
      !blocks(orphan) &&
      (listHosts(orphan).some((host) => hosts.has(host)) || authServices.has(orphan.Name) || !ordered.has(orphan.Name)),
  );
}

/** The check returns whether a spec takes over a port, data or a DNS name from a pruned service, or may need its reserved resources. */
function* createBlockingCheck(
  specs: readonly OrderedSpec[],
  existing: readonly OrderedSpec[],
): Pausable<(orphan: OrderedSpec) => boolean> {
  const currentByName = new Map(existing.map((spec) => [spec.Name, spec]));
  const listAdded = (list: (each: OrderedSpec) => readonly string[]): Pausable<readonly string[]> =>
    flatMapPausably(specs, (spec) => {
      const current = currentByName.get(spec.Name);
      const known = new Set(current && list(current));
      return list(spec).filter((item) => !known.has(item));
    });
  const [sources, aliases] = [new Set(yield* listAdded(listDataSources)), new Set(yield* listAdded(listAliases))];
  const ports = new Set(yield* flatMapPausably(specs, listPorts));
  // The ports of a task on the host's network are unknown.
  const mayListen = (each: OrderedSpec): boolean => usesHostNetwork(each) || listPorts(each).length > 0;
  const newListeners = specs.filter((spec) => !currentByName.has(spec.Name) && mayListen(spec));
  const [addsHostListener, needsResources] = [newListeners.some(usesHostNetwork), specs.some(reservesResources)];
  return (orphan) =>
    listPorts(orphan).some((port) => listConflictingPorts(port).some((other) => ports.has(other))) ||
    (usesHostNetwork(orphan) ? newListeners.length > 0 : addsHostListener && mayListen(orphan)) ||
    listDataSources(orphan).some((source) => sources.has(source)) ||
    listAliases(orphan).some((alias) => aliases.has(alias)) ||
    (needsResources && reservesResources(orphan));
}

function listAliases({ TaskTemplate }: OrderedSpec): readonly string[] {
  return (TaskTemplate.Networks ?? []).flatMap(({ Aliases = [] }) => Aliases);
}

function reservesResources({ TaskTemplate }: OrderedSpec): boolean {
  return Object.values(TaskTemplate.Resources?.Reservations ?? {}).some(Boolean);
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
function listConflictingPorts(port: string): readonly string[] {
  return port.startsWith("route") ? [port.replace("route", "tcp")] : [port, port.replace("tcp", "route")];
}

function listHosts({ Labels }: OrderedSpec): readonly string[] {
  return [...new Set(parseStoredRoutes(Labels).flatMap(({ hosts }) => hosts))];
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
function* addPortDependencies(
  graph: DependencyGraph,
  specs: readonly OrderedSpec[],
  existing: readonly OrderedSpec[],
): Pausable<readonly string[]> {
  const donors: string[] = [];
  const portsAfter = new Map(specs.map((spec) => [spec.Name, new Set(listPorts(spec))]));
  for (const spec of existing) {
    const freed = listPorts(spec).filter((port) => portsAfter.get(spec.Name)?.has(port) === false);
    yield;
    if (freed.length === 0) continue;
    const wanted = new Set(freed.flatMap(listConflictingPorts));
    const takers = [...portsAfter].filter(([, ports]) => [...ports].some((port) => wanted.has(port)));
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
function* addAuthDependencies(
  graph: DependencyGraph,
  specs: readonly OrderedSpec[],
  existing: readonly OrderedSpec[],
): Pausable<void> {
  const labelsBefore = new Map(existing.map(({ Name, Labels }) => [Name, Labels]));
  for (const { Name, Labels } of specs) {
    yield;
    // Protection for a public service must not wait.
    if (listAuthServices(labelsBefore.get(Name) ?? {}).length === 0) continue;
    for (const target of listAuthServices(Labels))
      if (graph.has(target) && !labelsBefore.has(target)) graph.addDependents(target, [Name], "running");
  }
}
