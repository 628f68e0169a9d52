import type { View } from "../../../model/cluster/view.ts";
import { compareSpecsSafely } from "../../../model/compat/services.ts";
import { isReservation } from "../../../model/http/reservation.ts";
import { isHttpLabel } from "../../../model/http/route.ts";
import { keepCurrentReplicas } from "../../../model/labels/features/autoscaling.ts";
import { isStopped, withStoppedLabel } from "../../../model/labels/stopped.ts";
import { isSameSpec } from "../../../model/service/canonical-spec.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { describeChanges } from "../../../model/service/spec-change.ts";
import type { PlannedService } from "../../../model/stack/stack.ts";
import type { IndexedView } from "../../store/reads.ts";
import { evaluateHealth } from "./health.ts";
import {
  type Deploy,
  findFallback,
  findStackService,
  getSpec,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
  listServices,
} from "./history.ts";
import { isOnSpec, toRecordedSpec } from "./recorded-spec.ts";

/* A manual change is a difference from the last success and from every revision after it. */

interface RecentVersions {
  readonly versionsByName: ReadonlyMap<string, readonly PlannedService[]>;
  /** The services that a user has removed. */
  readonly removed: readonly string[];
}

function listRecentVersions(view: View, stack: string): RecentVersions {
  const deploys = listDeploys(view, stack);
  const recent = deploys.slice(Math.max(0, deploys.findLastIndex(hasSucceeded)));
  const entries = recent.flatMap(({ plan }) => listRecordedServices(plan));
  const versionsByName = Map.groupBy(entries, ({ name }) => name);
  const removed = [...versionsByName].flatMap(([name, { length }]) =>
    length === recent.length && findStackService(view, stack, name) === undefined ? [name] : [],
  );
  return { versionsByName, removed };
}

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

/** The state to which a failed deploy returns: the last success, with the manual changes that are known to work. */
export interface Baseline {
  readonly success: Deploy | undefined;
  /** The services of the last success that keep their recorded spec. */
  readonly kept: readonly PlannedService[];
  readonly adopted: readonly ConfiguredService[];
  /** Whether the history lacks this state. */
  readonly needsImport: boolean;
}

/** A rollback must not bring back a rotated secret, or the version before a hotfix. Scaling and stopping are not adopted. */
export function findBaseline(view: IndexedView, stack: string): Baseline {
  const deploys = listDeploys(view, stack);
  const success = findFallback(deploys);
  const existing = listServices(view, stack).filter(({ spec }) => !isReservation(spec));
  if (success === undefined)
    return { success, kept: [], adopted: existing, needsImport: deploys.length === 0 && existing.length > 0 };
  const { versionsByName, removed } = listRecentVersions(view, stack);
  const adopted = existing.filter((service) => {
    const { spec } = service;
    if (versionsByName.get(spec.Name)?.some((entry) => isOnSpec(view, spec, getSpec(view, entry)))) return false;
    return !isStopped(spec) && spec.Mode.Replicated?.Replicas !== 0 && evaluateHealth(view, service).kind === "running";
  });
  const changed = new Set([...removed, ...adopted.map(({ spec }) => spec.Name)]);
  const kept = listRecordedServices(success.plan).filter(({ name }) => !changed.has(name));
  return { success, kept, adopted, needsImport: changed.size > 0 && kept.length + adopted.length > 0 };
}
