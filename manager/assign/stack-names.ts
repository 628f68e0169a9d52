import { stackLabel } from "../../model/labels/affinity.ts";
import { containerNameLabel } from "../../model/labels/stack.ts";
import { getServingService } from "../../model/release/hold.ts";
import { tolerateInvalidSpec } from "../../model/service/invalid-spec.ts";
import type { Service } from "../../model/service/service.ts";
import type { NodeId } from "../../model/shared/id.ts";
import type { SelfItem } from "../../model/task/assignment.ts";
import type { Task } from "../../model/task/task.ts";
import { getNetworks } from "../store/index.ts";
import type { IndexedView } from "../store/reads.ts";

/*
 * A node receives only the services on its own networks. It also needs the other DNS names that the stacks of its tasks
 * define, so that it never resolves such a name to a service of another stack.
 */

const slotTemplate = /\{\{ *\.Task\.Slot *\}\}/g;
/** Bounds the size of the assignment. The hostnames of higher slots resolve within the stack while their tasks run. */
const slotsMax = 32;
const cache = new WeakMap<Service, readonly string[]>();

export function buildStackNames(view: IndexedView, tasks: readonly Task[]): Pick<SelfItem, "stackNames"> {
  const stacks = [...new Set(tasks.flatMap(({ serviceLabels }) => serviceLabels[stackLabel] ?? []))].sort();
  const stackNames = stacks.map((stack) => ({
    stack,
    names: [...new Set(view.find("service", "stack", stack).flatMap(getDefinedNames))].sort(),
  }));
  return stackNames.length === 0 ? {} : { stackNames };
}

/**
 * Returns the nodes whose stack names may have changed together with a service. The nodes of `visitedStacks` are left out,
 * and the service's stacks are added to that set, so that a deploy of many services reads each stack only once.
 */
export function findStackNameReaders(
  view: IndexedView,
  row: Service | undefined,
  before: Service | undefined,
  visitedStacks: Set<string>,
): readonly NodeId[] {
  const stacks = new Set([row, before].map((service) => service?.spec.Labels[stackLabel]));
  if (row && before && stacks.size === 1 && getDefinedNames(row).join() === getDefinedNames(before).join()) return [];
  const unvisited = [...stacks].filter((stack) => stack !== undefined).filter((stack) => !visitedStacks.has(stack));
  for (const stack of unvisited) visitedStacks.add(stack);
  return unvisited
    .flatMap((stack) => view.find("service", "stack", stack))
    .concat(row && before ? [row] : [])
    .flatMap(({ id }) => [...view.tasksOfService(id)].flatMap(({ nodeId }) => nodeId ?? []));
}

function getDefinedNames(service: Service): readonly string[] {
  const names = cache.get(service) ?? tolerateInvalidSpec(() => listDefinedNames(service), []);
  cache.set(service, names);
  return names;
}

function listDefinedNames(service: Service): readonly string[] {
  const { spec } = getServingService(service);
  if (spec.Labels[stackLabel] === undefined) return [];
  const { Hostname = "" } = spec.TaskTemplate.ContainerSpec;
  const slots = Math.max(1, Math.min(spec.Mode.Replicated?.Replicas ?? 1, slotsMax));
  const names = [
    ...getNetworks({ spec }).flatMap(({ Aliases = [] }) => Aliases),
    ...Array.from({ length: slots }, (_, index) => Hostname.replace(slotTemplate, `${index + 1}`)),
    spec.Labels[containerNameLabel] ?? "",
    ...(service.composeFile?.names ?? []),
  ];
  // Skein's DNS server compares names in lower case, but the engine's links need the spelling that tasks will use.
  return [...new Set(names.filter((name) => /^[\w.-]+$/.test(name)).flatMap((name) => [name.toLowerCase(), name]))];
}
