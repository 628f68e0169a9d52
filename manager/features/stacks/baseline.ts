import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { isReservation } from "../../../model/http/reservation.ts";
import { withReplicas } from "../../../model/labels/features/autoscaling.ts";
import { isStopped } from "../../../model/labels/stopped.ts";
import { isHeld } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { PlannedService } from "../../../model/stack/stack.ts";
import { evaluateHealth, evaluateReplicas } from "../../plan/rollout/health.ts";
import type { IndexedView } from "../../store/reads.ts";
import {
  type Deploy,
  findFallback,
  findStackService,
  getSpec,
  hasSucceeded,
  listDeploys,
  listRecordedServices,
  listServices,
  listWrittenNames,
  withKeptSpecs,
} from "./history.ts";
import { isOnSpec } from "./recorded-spec.ts";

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

/** The last success, with the manual changes that are known to work. */
export interface Baseline {
  readonly success: Deploy | undefined;
  /** The services of the last success that keep their recorded spec. */
  readonly kept: readonly PlannedService[];
  readonly adopted: readonly ConfiguredService[];
  /** Whether the history lacks this state. */
  readonly needsImport: boolean;
}

/** A rollback must not bring back a rotated secret, or the version before a hotfix. Scaling and stopping are not adopted. */
export function findBaseline(view: IndexedView, stack: string, now: Instant): Baseline {
  const deploys = listDeploys(view, stack);
  const success = withKeptSpecs(findFallback(deploys), deploys);
  const existing = listServices(view, stack).filter(({ spec }) => !isReservation(spec));
  if (success === undefined) {
    // A first deploy can time out, and converge afterwards.
    const hasRecovered = (): boolean =>
      deploys.at(-1)?.revision.state === "failed" &&
      deploys.at(-1)?.plan.services.every(({ name }) => existing.some(({ spec }) => spec.Name === name)) === true &&
      existing.every((service) => !isStopped(service.spec) && !isHeld(service) && isStable(view, service, now));
    const needsImport = existing.length > 0 && (deploys.length === 0 || hasRecovered());
    return { success, kept: [], adopted: existing, needsImport };
  }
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

/** A service as an atomic deploy or a rollback has found it. */
export interface PriorState {
  readonly service: ConfiguredService;
  /** The spec of its replicas. */
  readonly spec: ServiceSpec;
  /** Whether that spec is known to work. */
  readonly works: boolean;
}

/**
 * A spec works if its tasks do, even if it came from a revision that has failed. The services that an unfinished
 * revision has updated are only a step on the way to that revision.
 */
export function listPriorStates(view: IndexedView, stack: string, now: Instant): readonly PriorState[] {
  const last = listDeploys(view, stack).at(-1);
  const written = last === undefined || last.revision.finishedAt !== undefined ? new Set() : listWrittenNames(last);
  const updated = last?.plan.services.filter(({ name, effect }) => written.has(name) && effect !== "keep") ?? [];
  return listServices(view, stack)
    .filter(({ spec }) => !isReservation(spec))
    .map((service) => {
      const spec = getServedSpec(service);
      const isIntermediate = updated.some(
        (entry) => entry.name === spec.Name && isOnSpec(view, spec, getSpec(view, entry)),
      );
      return { service, spec, works: !isIntermediate && isStable(view, service, now) };
    });
}

function isStable(view: View, service: ConfiguredService, now: Instant): boolean {
  const health = evaluateReplicas(view, service);
  return health.kind === "running" && health.stableAt <= now;
}

export function getServedSpec(service: ConfiguredService): ServiceSpec {
  const { spec, previousSpec } = service;
  if (!isHeld(service) || previousSpec === undefined) return spec;
  const replicas = spec.Mode.Replicated?.Replicas;
  return replicas === undefined ? previousSpec : withReplicas(previousSpec, replicas);
}
