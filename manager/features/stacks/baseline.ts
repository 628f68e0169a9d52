import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { isReservation } from "../../../model/http/reservation.ts";
import { getStopCause, withStoppedLabel } from "../../../model/labels/stopped.ts";
import { isHeld } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { PlannedService } from "../../../model/stack/stack.ts";
import { evaluateHealth, evaluateReplicas } from "../../plan/rollout/health.ts";
import type { IndexedView } from "../../store/reads.ts";
import {
  type Deploy,
  findPrevious,
  findStackService,
  getSpec,
  hasSucceeded,
  listChanges,
  listDeploys,
  listRecordedServices,
  listServices,
  wasBlocked,
} from "./history.ts";
import { isOnSpec, toRecordedSpec } from "./recorded-spec.ts";

/* The state of a stack when a revision is accepted. */

interface RecentVersions {
  readonly versionsByName: ReadonlyMap<string, readonly PlannedService[]>;
  /** The services that a user has removed. */
  readonly removed: readonly string[];
}

export function listRecentVersions(view: View, stack: string): RecentVersions {
  const deploys = listDeploys(view, stack);
  const recent = deploys.slice(Math.max(0, deploys.findLastIndex(hasSucceeded)));
  const entries = recent.flatMap(({ plan }) => listRecordedServices(plan));
  const versionsByName = Map.groupBy(entries, ({ name }) => name);
  const removed = [...versionsByName].flatMap(([name, { length }]) =>
    length === recent.length && findStackService(view, stack, name) === undefined ? [name] : [],
  );
  return { versionsByName, removed };
}

/** What runs and works: a record, with the changes that other commands have made since. */
export interface Baseline {
  readonly record: Deploy | undefined;
  /** The services of the record that keep their recorded spec. A service that does not work is among them. */
  readonly kept: readonly PlannedService[];
  /** The services that work with another spec, even if that spec came from a revision that has failed. */
  readonly adopted: readonly ConfiguredService[];
  /** The services that do not work, if there is no record. A rollback leaves them alone. */
  readonly unknown: readonly string[];
  /** Whether the history lacks this state. */
  readonly needsImport: boolean;
}

/** Scaling and stopping do not count as changes, because each revision stores them in `ServiceBefore`. */
export function findBaseline(
  view: IndexedView,
  stack: string,
  { now, isRollback }: { readonly now: Instant; readonly isRollback: boolean },
): Baseline {
  const deploys = listDeploys(view, stack);
  const last = deploys.at(-1);
  const { record, abandoned } =
    last === undefined ? { record: undefined, abandoned: [] } : findRecord(last, deploys, isRollback);
  const recorded = record === undefined ? [] : listRecordedServices(record.plan);
  const known = Map.groupBy([...recorded, ...abandoned], ({ name }) => name);
  const existing = listServices(view, stack).filter(({ spec }) => !isReservation(spec));
  const adopted = existing.flatMap((service) => {
    const [spec, cause] = [getServedSpec(service), getStopCause(service)];
    const versions = known.get(spec.Name)?.map((entry) => getSpec(view, entry)) ?? [];
    if (versions.some((version) => isOnSpec(view, spec, version))) return [];
    // The tasks of a failed revision must first pass their monitor period.
    const isTrusted = (last === undefined || hasSucceeded(last)) && evaluateHealth(view, service).kind === "running";
    const isIdle = cause !== undefined || spec.Mode.Replicated?.Replicas === 0;
    if (!isTrusted && (isIdle || !isStable(view, service, now))) return [];
    const Mode = spec.Mode.Replicated?.Replicas === 0 ? (versions[0] ?? spec).Mode : spec.Mode;
    return [{ ...service, spec: isIdle ? withStoppedLabel({ ...spec, Mode }, cause === "spec") : spec }];
  });
  const changed = new Set([...listRecentVersions(view, stack).removed, ...adopted.map(({ spec }) => spec.Name)]);
  const kept = recorded.filter(({ name }) => !changed.has(name));
  const unknown =
    record === undefined ? existing.map(({ spec }) => spec.Name).filter((name) => !changed.has(name)) : [];
  const needsImport = adopted.length > 0 || (kept.length > 0 && kept.length < recorded.length);
  return { record, kept, adopted, unknown, needsImport };
}

/** Returns the record that the latest revision leaves, and the specs that may still run, although they are being replaced. */
function findRecord(
  last: Deploy,
  deploys: readonly Deploy[],
  isRollback: boolean,
): { readonly record: Deploy | undefined; readonly abandoned: readonly PlannedService[] } {
  if (hasSucceeded(last)) return { record: last, abandoned: [] };
  const [{ revision, plan }, previous] = [last, findPrevious(last, deploys)];
  const changes = listChanges(last);
  // The services may still have the specs of the revisions that the latest one has superseded or is undoing.
  const earlier = deploys.slice(0, -1);
  const unsuccessful = earlier.slice(earlier.findLastIndex(hasSucceeded) + 1);
  const superseded = earlier.slice(earlier.findLastIndex((deploy) => deploy.revision.state !== "superseded") + 1);
  const isUnfinished = revision.finishedAt === undefined;
  const target = deploys.find((deploy) => deploy.revision.number === revision.rollbackTo && hasSucceeded(deploy));
  // A deploy that interrupts a rollback must not return to the version that a user was leaving.
  if (!isRollback && target !== undefined && (isUnfinished || wasBlocked(last))) {
    const names = new Set(
      [...changes, ...plan.steps.flatMap((step) => (step.kind === "remove" ? [step] : []))].map(({ name }) => name),
    );
    const left = [...(previous ? listRecordedServices(previous.plan) : []), ...unsuccessful.flatMap(listChanges)];
    return { record: target, abandoned: left.filter(({ name }) => names.has(name)) };
  }
  // A repeated rollback changes nothing, but the services still have the specs of its first attempt.
  const abandoned = [...superseded.flatMap(listChanges), ...(revision.kind === "rollback" ? plan.services : changes)];
  return { record: previous, abandoned: isUnfinished || isRollback ? abandoned : [] };
}

export function listBaselineSpecs(view: View, { kept, adopted }: Baseline): readonly ServiceSpec[] {
  return [...adopted.map(({ spec }) => toRecordedSpec(view, spec)), ...kept.map((entry) => getSpec(view, entry))];
}

function isStable(view: View, service: ConfiguredService, now: Instant): boolean {
  const health = evaluateReplicas(view, service);
  return health.kind === "running" && health.stableAt <= now;
}

/** Returns the spec of the service's replicas. */
export function getServedSpec(service: ConfiguredService): ServiceSpec {
  return isHeld(service) ? (service.previousSpec ?? service.spec) : service.spec;
}
