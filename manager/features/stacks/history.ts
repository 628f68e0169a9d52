import { assertPresent } from "../../../base/assert.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import {
  getPlanId,
  type PlannedService,
  type Stack,
  type StackPlan,
  type StackRevision,
} from "../../../model/stack/stack.ts";
import type { IndexedView } from "../../store/reads.ts";

/* Reads a stack's revisions and services. */

/** A revision with its contents. */
export interface Deploy {
  readonly stack: string;
  readonly revision: StackRevision;
  readonly plan: StackPlan;
}

export function getDeploy(view: View, stack: string, revision: StackRevision): Deploy {
  const id = getPlanId(stack, revision.number);
  return { stack, revision, plan: assertPresent(view.stackPlan(id), `the plan of stack revision ${id}`) };
}

/** Returns the stack's revisions, oldest first. */
export function listDeploys(view: View, stack: string): readonly Deploy[] {
  return (view.stack(stack)?.revisions ?? []).map((revision) => getDeploy(view, stack, revision));
}

export function findLastSuccess(view: View, stack: string): Deploy | undefined {
  return listDeploys(view, stack).findLast(hasSucceeded);
}

export function hasSucceeded({ revision }: Deploy): boolean {
  return revision.state === "succeeded";
}

/** Returns the revision that a failed deploy returns to: the last success, unless a user was rolling that success back. */
export function findFallback(deploys: readonly Deploy[]): Deploy | undefined {
  const rollback = findOpenRollback(deploys);
  const isAbandoned = rollback?.revision.state === "failed" && rollback !== deploys.at(-1) && !wasBlocked(rollback);
  const to = isAbandoned ? undefined : rollback?.revision.rollbackTo;
  return (
    deploys.find((deploy) => deploy.revision.number === to && hasSucceeded(deploy)) ?? deploys.findLast(hasSucceeded)
  );
}

/** Returns the latest rollback since the last success. */
export function findOpenRollback(deploys: readonly Deploy[]): Deploy | undefined {
  return deploys
    .slice(deploys.findLastIndex(hasSucceeded) + 1)
    .findLast(({ revision }) => revision.kind === "rollback");
}

/** Whether the revision has failed only because nodes were down. Its specs are then as good as before. */
export function wasBlocked({ revision }: Deploy): boolean {
  return revision.failure?.DownNodes !== undefined;
}

/** Returns the target with the specs to restore, which include the services that a blocked rollback to it has kept. */
export function withKeptSpecs(target: Deploy | undefined, deploys: readonly Deploy[]): Deploy | undefined {
  const rollback = findOpenRollback(deploys);
  return target && rollback?.revision.rollbackTo === target.revision.number && wasBlocked(rollback)
    ? { ...target, plan: rollback.plan }
    : target;
}

/** Returns the last success whose specs differ from those of the newest success. */
export function findPreviousVersion(deploys: readonly Deploy[]): Deploy | undefined {
  const successes = deploys.filter(hasSucceeded);
  const current = successes.slice(-1).flatMap(({ plan }) => listRecordedServices(plan));
  return successes.findLast(({ plan }) => !hasSameSpecs(listRecordedServices(plan), current));
}

/** Returns the revision that undoes the latest deploy. An automatic rollback has already undone it. */
export function findRollbackTarget(view: View, { id }: Stack): Deploy | undefined {
  const deploys = listDeploys(view, id);
  const last = deploys.at(-1);
  if (last === undefined || !hasSucceeded(last)) return findFallback(deploys);
  return deploys.at(-2)?.revision.rolledBackBy === last.revision.number ? last : findPreviousVersion(deploys);
}

/** Returns the deploy that a revision's specs are based on, which is the revision itself for a deploy. */
export function findOrigin(deploy: Deploy, deploys: readonly Deploy[]): Deploy | undefined {
  const { kind, origin, rollbackTo } = deploy.revision;
  if (kind === "deploy") return deploy;
  // Versions before 0.4 stored no origin.
  const earlier = deploys.find(({ revision }) => revision.number === (origin ?? rollbackTo));
  return earlier && findOrigin(earlier, deploys);
}

export function hasSameSpecs(left: readonly PlannedService[], right: readonly PlannedService[]): boolean {
  const ids = new Set(left.map(({ specId }) => specId));
  return left.length === right.length && right.every(({ specId }) => ids.has(specId));
}

/** Returns the services that a rollback to this revision restores. */
export function listRecordedServices({ services, others }: StackPlan): readonly PlannedService[] {
  return [...services, ...others.filter((other) => "specId" in other)];
}

export function getSpec(view: View, { name, specId }: PlannedService): ServiceSpec {
  return assertPresent(view.stackSpec(specId), `the recorded spec of service ${name}`).spec;
}

export function listWrittenNames({ plan, revision }: Deploy): ReadonlySet<string> {
  const names = new Set<string>();
  for (const step of plan.steps.slice(0, revision.step)) if (step.kind === "write") names.add(step.name);
  return names;
}

export function findStackService(view: View, stack: string, name: string): ConfiguredService | undefined {
  const service = view.serviceByName(name);
  return service?.spec.Name === name && service.spec.Labels[stackLabel] === stack
    ? getRequestedService(service)
    : undefined;
}

export function listServices(view: IndexedView, stack: string): readonly ConfiguredService[] {
  return view
    .find("service", "stack", stack)
    .filter(({ removedAt, attachedTo }) => removedAt === undefined && attachedTo === undefined)
    .map(getRequestedService);
}
