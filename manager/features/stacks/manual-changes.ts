import type { View } from "../../../model/cluster/view.ts";
import { compareSpecsSafely } from "../../../model/compat/services.ts";
import { isHttpLabel } from "../../../model/http/route.ts";
import { keepCurrentReplicas } from "../../../model/labels/features/autoscaling.ts";
import { isStopped, withStoppedLabel } from "../../../model/labels/stopped.ts";
import { isSameSpec } from "../../../model/service/canonical-spec.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeChanges } from "../../../model/service/spec-change.ts";
import type { PlannedService } from "../../../model/stack/stack.ts";
import { listRecentVersions } from "./baseline.ts";
import { findStackService, getSpec } from "./history.ts";
import { toRecordedSpec } from "./recorded-spec.ts";

/* A manual change is a difference from the last success and from every revision after it. */

/** Describes the manual changes that a rollback to these services would undo. */
export function listManualChanges(view: View, stack: string, entries: readonly PlannedService[]): readonly string[] {
  const { versionsByName, removed } = listRecentVersions(view, stack);
  return entries.flatMap((entry) => {
    const { name } = entry;
    const [service, versions = []] = [findStackService(view, stack, name), versionsByName.get(name)];
    if (service === undefined) return removed.includes(name) ? [`service ${name} was removed`] : [];
    const current = toRecordedSpec(view, service.spec);
    const specs = [...versions, entry]
      .map((version) => keepCurrentReplicas(getSpec(view, version), service))
      .map((spec) => (isStopped(current) ? withStoppedLabel(spec, true) : spec));
    if (specs.some((spec) => compareSpecsSafely(isSameSpec, current, spec))) return [];
    const [closest = []] = specs
      .map((spec) => describeChanges(spec, current))
      .sort((left, right) => left.length - right.length);
    return [`service ${name} (${closest.join(", ")})`];
  });
}

/** Warns about route labels that a user has added and the file lacks, such as maintenance mode or an allow list. */
export function listDroppedRouteLabels(view: View, stack: string, specs: readonly ServiceSpec[]): readonly string[] {
  const { versionsByName } = listRecentVersions(view, stack);
  return specs.flatMap(({ Name, Labels }) => {
    const recorded = versionsByName.get(Name)?.map((entry) => getSpec(view, entry).Labels);
    const dropped = Object.keys(findStackService(view, stack, Name)?.spec.Labels ?? {}).filter(
      (label) => isHttpLabel(label) && !(label in Labels) && recorded?.every((labels) => !(label in labels)),
    );
    return dropped.map(
      (label) =>
        `the deploy removes the manually added label ${label} from service ${Name}: to keep the label, add it to the file`,
    );
  });
}
