import type { View } from "../../../model/cluster/view.ts";
import type { Affinity, AffinityTerm } from "../../../model/labels/affinity.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceId } from "../../../model/shared/id.ts";
import { findPreview } from "../../../model/stack/preview.ts";
import type { AffinityRules, TaskCounter } from "../../../scheduler/affinity.ts";

/** The service and task lookups that are needed to evaluate affinity rules. */
export interface AffinityLookup {
  readonly view: View;
  serviceLoad(id: ServiceId): TaskCounter;
  /** Returns the services that may have an anti-affinity rule against this name. */
  getAntiAffinityServices(name: string): Iterable<ServiceId>;
}

/**
 * Returns the affinity rules of a service, together with the anti-affinity rules of other services that target this
 * service. Returns undefined if there are no rules.
 */
export function resolveAffinityRules(service: Service, lookup: AffinityLookup): AffinityRules | undefined {
  const { view } = lookup;
  const { affinity } = getServiceSettings(service.spec);
  const candidates = [...lookup.getAntiAffinityServices(service.spec.Name)].flatMap((id) => view.service(id) ?? []);
  const conflictingServices = candidates.filter(
    (other) => other.id !== service.id && hasAntiAffinity(view, other, service),
  );
  if (affinity === undefined && conflictingServices.length === 0) return undefined;
  const { needs, prefers, byReserved } = affinity ?? noAffinity;
  const createTaskCounter = (term: AffinityTerm): TaskCounter => {
    const found = resolveService(view, term);
    return found === undefined ? noTasks : lookup.serviceLoad(found.id);
  };
  const [together, apart] = [true, false].map((side) => needs.filter(({ isTogether }) => isTogether === side));
  const otherServiceTerms = (apart ?? []).filter((term) => resolveService(view, term)?.id !== service.id);
  return {
    together: (together ?? []).map(createTaskCounter),
    apart: [
      ...otherServiceTerms.map(createTaskCounter),
      ...conflictingServices.map(({ id }) => lookup.serviceLoad(id)),
    ],
    isApartFromItself: otherServiceTerms.length < (apart ?? []).length,
    prefers: prefers.map((term) => ({ neighbour: createTaskCounter(term), isTogether: term.isTogether })),
    byReserved,
  };
}

const noAffinity: Affinity = { needs: [], prefers: [], byReserved: false };
const noTasks: TaskCounter = { placedOn: () => 0 };

function hasAntiAffinity(view: View, other: Service, service: Service): boolean {
  // A preview must not keep other stacks off its nodes, where they may have to fail over.
  const preview = findPreview(view, other.spec.Labels);
  if (preview !== undefined && preview.id !== findPreview(view, service.spec.Labels)?.id) return false;
  const needs = getServiceSettings(other.spec).affinity?.needs ?? [];
  return needs.some((term) => !term.isTogether && resolveService(view, term)?.id === service.id);
}

function resolveService(view: View, { names }: AffinityTerm): Service | undefined {
  return names.flatMap((name) => view.serviceByName(name) ?? [])[0];
}
