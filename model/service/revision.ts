import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import { parseAutoscale, withReplicas } from "../labels/features/autoscaling.ts";
import { recordedLabels } from "../labels/stack.ts";
import { isStopped, keepRunning, withStoppedLabel } from "../labels/stopped.ts";
import { getRequestedService } from "../release/hold.ts";
import { limits } from "../shared/limit.ts";
import { recordRollback } from "./follow.ts";
import { isSameRegistry } from "./registry-auth.ts";
import type { ConfiguredService, Service } from "./service.ts";
import type { ServiceSpec } from "./spec.ts";
import { isSame } from "./spec-equality.ts";
import { getUpdateFailure, type UpdateFailure } from "./update-failure.ts";

/** A current or previous spec of a service. Revision numbers start at 1 and are never reused. */
export interface Revision {
  readonly number: number;
  /** The time when the spec was submitted. */
  readonly at: Instant;
  /** The submitting user. Absent if the user is unknown or the managers made the change automatically. */
  readonly by?: string;
  /** The revision that this revision has replaced. Set only after a rollback, because it is otherwise `number - 1`. */
  readonly base?: number;
  readonly spec: ServiceSpec;
  readonly specVersion: number;
  /**
   * Set if a newer revision replaced this revision during its release command or canary stage. No replica ever ran this
   * revision, so it cannot be a rollback target.
   */
  readonly wasHeld?: true;
  /** Set if the last update to this revision failed. */
  readonly failure?: UpdateFailure;
}

/** The time and author of a change. */
export interface RevisionOrigin {
  readonly now: Instant;
  readonly by?: string | undefined;
}

type TargetRevision = Pick<Revision, "spec" | "specVersion">;
type RevisionFields = Pick<ConfiguredService, "spec" | "specVersion" | "revision" | "revisions">;

/** Returns the service's current revision. */
export function getCurrentRevision(service: Service): Revision {
  const { spec, specVersion, meta, revision = { number: 1, at: meta.createdAt } } = getRequestedService(service);
  const failure = getUpdateFailure(service);
  return { ...revision, spec, specVersion, ...(failure && { failure }) };
}

/** Returns all stored revisions of a service, including the current revision, sorted by number. */
export function listRevisions(service: Service): readonly Revision[] {
  return [...(service.revisions ?? []), getCurrentRevision(service)].sort((left, right) => left.number - right.number);
}

/**
 * Returns the spec to roll back to. This is normally the previous spec. If the last change was only a start or restart,
 * returns the spec of the previous revision instead.
 */
export function getRollbackTarget(service: Service): TargetRevision | undefined {
  const { previousSpec, previousSpecVersion: specVersion = service.specVersion } = service;
  if (previousSpec === undefined) return undefined;
  const spec = keepRunning(previousSpec, service.spec);
  const { number } = getCurrentRevision(service);
  const before = service.revisions?.findLast((revision) => revision.number < number && revision.wasHeld !== true);
  return before !== undefined &&
    isSame(withoutRestartAndOrder(getRequestedService(service).spec), withoutRestartAndOrder(spec))
    ? { ...before, spec: withStoppedLabel(before.spec, isStopped(spec)) }
    : { spec, specVersion };
}

/**
 * Returns the service's revision fields after an update. No new revision is created if the update changes only
 * unversioned fields (see `withoutUnversionedFields`).
 */
export function getRevisionsAfterUpdate(service: Service, to: TargetRevision, origin: RevisionOrigin): RevisionFields {
  if (isSameRevision(getRequestedService(service).spec, to.spec)) return keepRevision(service, to);
  const last = Math.max(...listRevisions(service).map(({ number }) => number));
  const base = getCurrentRevision(service).number;
  return {
    ...to,
    revision: { ...createRevision(last + 1, origin), ...(base !== last && { base }) },
    revisions: archiveRevision(service.revisions ?? [], service),
  };
}

/**
 * Returns the revision fields after a rollback. Also records the rolled-back image, so that `skein.follow` does not
 * deploy it again.
 */
export function getRevisionsAfterRollback(
  service: Service,
  to: TargetRevision,
  origin: RevisionOrigin,
): RevisionFields & Pick<Service, "follow"> {
  return { ...restoreRevision(service, to, origin), ...recordRollback(service, to.spec, origin.now) };
}

/** If the history still contains a revision with this spec, reuses that revision. */
function restoreRevision(service: Service, to: TargetRevision, origin: RevisionOrigin): RevisionFields {
  if (isSameRevision(getRequestedService(service).spec, to.spec)) return keepRevision(service, to);
  const { revisions = [] } = service;
  const matchingRevision = revisions.findLast(
    (revision) => revision.wasHeld !== true && isSameRevision(revision.spec, to.spec),
  );
  if (matchingRevision === undefined) return getRevisionsAfterUpdate(service, to, origin);
  const history = revisions.filter((revision) => revision !== matchingRevision);
  return {
    ...to,
    revision: omit(matchingRevision, ["spec", "specVersion", "failure"]),
    revisions: archiveRevision(history, service),
  };
}

/** Returns the metadata that a service stores for its current revision. */
export function createRevision(number: number, { now, by }: RevisionOrigin): NonNullable<Service["revision"]> {
  return { number, at: now, ...(by !== undefined && { by }) };
}

function keepRevision({ revision, revisions }: Service, to: TargetRevision): RevisionFields {
  return { ...to, ...(revision && { revision }), ...(revisions && { revisions }) };
}

/**
 * Adds the current revision to the history. The oldest revisions are dropped to stay within the count and size limits.
 */
function archiveRevision(history: readonly Revision[], service: Service): readonly Revision[] {
  const current = getCurrentRevision(service);
  const archivedRevision: Revision = service.updateStatus?.hold === undefined ? current : { ...current, wasHeld: true };
  const all = [...history, archivedRevision].sort((left, right) => left.number - right.number);
  const sizes = all.map((revision) => JSON.stringify(revision).length);
  let first = Math.max(0, all.length - limits.revisionsMax);
  let size = sizes.slice(first).reduce((sum, bytes) => sum + bytes, 0);
  for (; size > limits.revisionBytesMax; first += 1) size -= sizes[first] ?? size;
  return all.slice(first);
}

function isSameRevision(left: ServiceSpec, right: ServiceSpec): boolean {
  return isSame(withoutUnversionedFields(left), withoutUnversionedFields(right));
}

/**
 * Removes the parts of a spec that can change without creating a new revision: the restart counter, the stopped label,
 * the recorded labels, and the replica count of an autoscaled service.
 */
function withoutUnversionedFields(spec: ServiceSpec): ServiceSpec {
  const normalizedSpec = parseAutoscale(spec) === undefined ? spec : withReplicas(spec, 0);
  return withStoppedLabel(withoutRestartAndOrder(normalizedSpec), false);
}

/** The first deploy after an upgrade adds the recorded labels, which must not become the change to roll back. */
function withoutRestartAndOrder(spec: ServiceSpec): ServiceSpec {
  const Labels = omit({ ...spec.Labels }, recordedLabels);
  return { ...spec, Labels, TaskTemplate: { ...spec.TaskTemplate, ForceUpdate: 0 } };
}

/**
 * Returns the service with the registry credentials to use after a rollback to the spec `to`. The newest credentials
 * are preferred, because they are the most likely to be valid. If the image of `to` is in a different registry, the
 * credentials that were sent with that image are used instead.
 */
export function withRollbackAuth(service: ConfiguredService, to: ServiceSpec): ConfiguredService {
  const { registryAuth: newest, previousRegistryAuth: previous, ...rest } = service;
  const { spec, previousSpec } = service;
  const usesPreviousAuth = !isSameRegistry(spec, to) && previousSpec !== undefined && isSameRegistry(previousSpec, to);
  const auth = usesPreviousAuth ? previous : newest;
  return {
    ...rest,
    ...(auth === undefined ? {} : { registryAuth: auth }),
    ...(newest === undefined ? {} : { previousRegistryAuth: newest }),
  };
}
