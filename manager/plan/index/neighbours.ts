import type { ServiceId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { Affinity, AffinityTerm } from "../../../model/labels/affinity.ts";
import { getServiceSettings } from "../../../model/labels/settings.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Neighbour, Neighbours } from "../../../scheduler/neighbours.ts";

/** The lookups that affinity rules need for services and their tasks. */
export interface Neighbourhood {
  readonly view: View;
  serviceLoad(id: ServiceId): Neighbour;
  /** Returns the services that may have an anti-affinity rule against this name. */
  against(name: string): Iterable<ServiceId>;
}

/** Returns a service's affinity rules and other services' rules against it, or undefined if there are none. */
export function neighboursOf(service: Service, around: Neighbourhood): Neighbours | undefined {
  const { view } = around;
  const { affinity } = getServiceSettings(service.spec);
  const others = [...around.against(service.spec.Name)].flatMap((id) => view.service(id) ?? []);
  const repelling = others.filter((other) => other.id !== service.id && repels(view, other, service));
  if (affinity === undefined && repelling.length === 0) return undefined;
  const { needs, prefers, byReserved } = affinity ?? asksNothing;
  const neighbour = (term: AffinityTerm): Neighbour => {
    const found = meant(view, term);
    return found === undefined ? nowhere : around.serviceLoad(found.id);
  };
  const [together, apart] = [true, false].map((side) => needs.filter(({ isTogether }) => isTogether === side));
  const foreign = (apart ?? []).filter((term) => meant(view, term)?.id !== service.id);
  return {
    together: (together ?? []).map(neighbour),
    apart: [...foreign.map(neighbour), ...repelling.map(({ id }) => around.serviceLoad(id))],
    isApartFromItself: foreign.length < (apart ?? []).length,
    prefers: prefers.map((term) => ({ neighbour: neighbour(term), isTogether: term.isTogether })),
    byReserved,
  };
}

const asksNothing: Affinity = { needs: [], prefers: [], byReserved: false };
const nowhere: Neighbour = { placedOn: () => 0 };

function repels(view: View, other: Service, service: Service): boolean {
  const needs = getServiceSettings(other.spec).affinity?.needs ?? [];
  return needs.some((term) => !term.isTogether && meant(view, term)?.id === service.id);
}

function meant(view: View, { names }: AffinityTerm): Service | undefined {
  return names.flatMap((name) => view.serviceByName(name) ?? [])[0];
}
