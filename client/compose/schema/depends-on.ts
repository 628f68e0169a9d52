import { addError, noteHarmless, type SourceLocation } from "../source-location.ts";
import type { Service } from "./compose-file.ts";
import { bool, listOf, mapOf, oneOfStrings, type Parser, type ParserOutput, record, text } from "./parsers.ts";

const dependencyLongSyntax = record({
  condition: oneOfStrings("service_started", "service_healthy", "service_completed_successfully"),
  required: bool,
  restart: bool,
});

type Dependencies = Readonly<Record<string, ParserOutput<typeof dependencyLongSyntax>>>;

/** Parses `depends_on`: the services that must be running or complete before a deploy starts this service. */
export const dependsOn: Parser<Dependencies> = (value, location) => {
  if (Array.isArray(value)) return Object.fromEntries(listOf(text)(value, location).map((name) => [name, {}]));
  const dependencies = mapOf(dependencyLongSyntax)(value, location);
  if (Object.values(dependencies).some(({ restart }) => restart === true)) {
    noteHarmless(location, "depends_on.restart");
  }
  return dependencies;
};

type Services = Readonly<Record<string, Service>>;

/**
 * Converts a service to a job if other services wait for it to complete. A service whose mode is set in the file is
 * left unchanged.
 */
export function convertCompletionDependenciesToJobs(services: Services): Services {
  const jobs = new Set(
    Object.values(services).flatMap(({ depends_on = {} }) =>
      Object.keys(depends_on).filter((name) => depends_on[name]?.condition === "service_completed_successfully"),
    ),
  );
  const entries = Object.entries(services).map(([name, service]): [string, Service] => {
    const { deploy, restart = "no" } = service;
    if (!jobs.has(name) || (deploy?.mode ?? undefined) !== undefined) return [name, service];
    const policy = restart === "no" ? { restart_policy: { condition: "none" as const } } : {};
    // Drop update_config, because the managers reject it for jobs. Compose files often apply the same update_config to
    // all services.
    const { update_config: _, ...rest } = deploy ?? {};
    return [name, { ...service, deploy: { ...policy, ...rest, mode: "replicated-job" } }];
  });
  return Object.fromEntries(entries);
}

type ServiceKeyLocator = (service: string, ...path: readonly string[]) => SourceLocation;

/** Rejects undefined and circular dependencies. `disabled` lists the services in inactive profiles. */
export function checkDependencies(services: Services, disabled: readonly string[], locate: ServiceKeyLocator): void {
  for (const [name, { depends_on: dependencies = {} }] of Object.entries(services)) {
    for (const [other, { required = true }] of Object.entries(dependencies)) {
      if (!required || Object.hasOwn(services, other) || disabled.includes(other)) continue;
      addError(locate(name, "depends_on", other), `undefined service "${other}"`);
    }
  }
  const orderedServices = new Set(getStartOrder(services).flat());
  const [first, ...rest] = findCycle(services, orderedServices);
  if (first === undefined) return;
  addError(locate(first, "depends_on"), `dependency cycle between services: ${[first, ...rest].join(", ")}`);
}

/** Removes dependencies on services that are not part of this deploy, so that the deploy does not wait for them. */
export function dropAbsentDependencies(services: Services): Services {
  const entries = Object.entries(services).map(([name, service]): [string, Service] => {
    const { depends_on: dependencies, ...rest } = service;
    const all = Object.entries(dependencies ?? {});
    const presentDependencies = all.filter(([other]) => Object.hasOwn(services, other));
    if (presentDependencies.length === all.length) return [name, service];
    return [
      name,
      presentDependencies.length === 0 ? rest : { ...rest, depends_on: Object.fromEntries(presentDependencies) },
    ];
  });
  return Object.fromEntries(entries);
}

/** Groups the services in topological order. Each service's dependencies are all in earlier groups. */
export function getStartOrder(services: Services): readonly (readonly string[])[] {
  const names = Object.keys(services);
  const order = new Map(names.map((name, index) => [name, index]));
  const unmetDependencyCounts = new Map(names.map((name) => [name, getDependencies(name, services).length]));
  const dependentsByService = Map.groupBy(
    names.flatMap((name) => getDependencies(name, services).map((other) => ({ name, other }))),
    ({ other }) => other,
  );
  const groups: (readonly string[])[] = [];
  for (let group = names.filter((name) => unmetDependencyCounts.get(name) === 0); group.length > 0; ) {
    groups.push(group);
    const readyServices = new Set<string>();
    for (const item of group) {
      for (const { name } of dependentsByService.get(item) ?? []) {
        const remainingCount = (unmetDependencyCounts.get(name) ?? 0) - 1;
        unmetDependencyCounts.set(name, remainingCount);
        if (remainingCount === 0) readyServices.add(name);
      }
    }
    group = [...readyServices].toSorted((left, right) => (order.get(left) ?? 0) - (order.get(right) ?? 0));
  }
  return groups;
}

/** Returns the named service's dependencies that are part of this deploy. */
export function getDependencies(name: string, services: Services): readonly string[] {
  return Object.keys(services[name]?.depends_on ?? {}).filter((other) => Object.hasOwn(services, other));
}

/**
 * Returns the sorted dependencies that a service's label records. The dependencies of a job are included, because an
 * existing job may not have the label.
 */
export function listRecordedDependencies(name: string, services: Services): readonly string[] {
  const names = new Set(getDependencies(name, services));
  for (const other of names) {
    if (services[other]?.deploy?.mode?.endsWith("-job") !== true) continue;
    for (const next of getDependencies(other, services)) names.add(next);
  }
  return [...names].toSorted();
}

/** Finds a dependency cycle, and returns it as a list such as [a, b, a]. Returns an empty list if there is no cycle. */
function findCycle(services: Services, orderedServices: ReadonlySet<string>): readonly string[] {
  const findUnorderedDependency = (name: string): string | undefined =>
    Object.keys(services[name]?.depends_on ?? {}).find(
      (other) => Object.hasOwn(services, other) && !orderedServices.has(other),
    );
  const visitedServices = new Set<string>();
  let name = Object.keys(services).find((item) => !orderedServices.has(item));
  if (name === undefined) return [];
  for (; name !== undefined && !visitedServices.has(name); name = findUnorderedDependency(name))
    visitedServices.add(name);
  const path = [...visitedServices];
  return [...path.slice(path.indexOf(name ?? "")), name ?? ""];
}
