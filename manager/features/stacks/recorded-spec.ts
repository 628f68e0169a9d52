import type { View } from "../../../model/cluster/view.ts";
import { withStoppedLabel } from "../../../model/labels/stopped.ts";
import { isSameSpec } from "../../../model/service/canonical-spec.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { getNetworks } from "../../store/index.ts";

/** Converts a service's spec to the form that a revision stores: with network names, and without a restart counter. */
export function toRecordedSpec(view: View, spec: ServiceSpec): ServiceSpec {
  return withForceUpdate(
    mapNetworks(spec, (id) => view.network(asId(id))?.spec.Name ?? id),
    0,
  );
}

export function mapNetworks(spec: ServiceSpec, getTarget: (target: string) => string): ServiceSpec {
  const Networks = getNetworks({ spec }).map((network) => ({ ...network, Target: getTarget(network.Target) }));
  const { Networks: _, ...rest } = spec;
  return Networks.length === 0 ? spec : { ...rest, TaskTemplate: { ...spec.TaskTemplate, Networks } };
}

export function withForceUpdate(spec: ServiceSpec, ForceUpdate: number): ServiceSpec {
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate } };
}

/** The controller repeats the same comparisons after every commit. Specs and network names are immutable. */
const comparisons = new WeakMap<ServiceSpec, WeakMap<ServiceSpec, boolean>>();

/** Whether a service's spec is the recorded spec, apart from scaling, stopping, starting and restarting. */
export function isOnSpec(view: View, current: ServiceSpec, recorded: ServiceSpec): boolean {
  const results = comparisons.get(current) ?? new WeakMap<ServiceSpec, boolean>();
  const known = results.get(recorded);
  if (known !== undefined) return known;
  const result = isSameSpec(
    withStoppedLabel({ ...toRecordedSpec(view, current), Mode: recorded.Mode }, false),
    withStoppedLabel(recorded, false),
  );
  comparisons.set(current, results.set(recorded, result));
  return result;
}
