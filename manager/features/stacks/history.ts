import { assertPresent } from "../../../base/assert.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { getPlanId, type PlannedService, type StackPlan, type StackRevision } from "../../../model/stack/stack.ts";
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

/** Returns the record of what was running before the revision. A version that has crashed since is skipped. */
export function findPrevious({ revision: { previous } }: Deploy, deploys: readonly Deploy[]): Deploy | undefined {
  if (previous === undefined) return undefined;
  const record = deploys.findLast(({ revision }) => revision.number <= previous);
  return record === undefined || hasSucceeded(record) ? record : findPrevious(record, deploys);
}

/** Returns the latest record before the revision that has other specs. A rollback stands for the version that it has restored. */
export function findPreviousVersion(deploy: Deploy, deploys: readonly Deploy[]): Deploy | undefined {
  const restored = deploys.find(({ revision }) => revision.number === deploy.revision.rollbackTo);
  const record = findPrevious(restored ?? deploy, deploys);
  const isSame = record && hasSameSpecs(listRecordedServices(record.plan), listRecordedServices(deploy.plan));
  return isSame === true ? findPreviousVersion(record, deploys) : record;
}

/** Whether the revision has failed only because nodes were down. Its specs are then as good as before. */
export function wasBlocked({ revision }: Deploy): boolean {
  return revision.failure?.DownNodes !== undefined;
}

/** Returns the deploy that a revision's specs are based on, which is the revision itself for a deploy. */
export function findOrigin(deploy: Deploy, deploys: readonly Deploy[]): Deploy | undefined {
  const { kind, origin } = deploy.revision;
  if (kind === "deploy") return deploy;
  const earlier = deploys.find(({ revision }) => revision.number === origin);
  return earlier && findOrigin(earlier, deploys);
}

export function listChanges({ plan }: Deploy): readonly PlannedService[] {
  return plan.services.filter(({ effect }) => effect !== "keep");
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
