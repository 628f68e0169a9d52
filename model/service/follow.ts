import type { Instant } from "../../base/clock.ts";
import { omit } from "../../base/collections.ts";
import { parseFollowInterval } from "../labels/features/follow.ts";
import { isStopped } from "../labels/stopped.ts";
import type { OperationView } from "../operation/operation.ts";
import { findBlocker } from "../operation/overlap.ts";
import { parseRegistryReference } from "../registry/reference.ts";
import { getRequestedService } from "../release/hold.ts";
import { findActiveRun } from "./job-run.ts";
import type { Service } from "./service.ts";
import type { Placement, ServiceSpec } from "./spec.ts";

/**
 * The stored state of automatic image updates (`skein.follow`). The state is not written again if a tag check finds no
 * change.
 */
export interface FollowState {
  /** The digests that were rolled back, oldest first. They are never deployed automatically. */
  readonly rolledBack?: readonly string[];
  /** The last automatic update. `from` and `to` are image references. */
  readonly update?: { readonly at: Instant; readonly from: string; readonly to: string };
  /** Set while the image tag points to a digest that was rolled back. That digest is not deployed again. */
  readonly skipped?: { readonly digest: string; readonly since: Instant };
  /** Set while the image tag cannot be checked, or its new image cannot be deployed. */
  readonly failure?: { readonly reason: string; readonly since: Instant };
}

/** The result of checking which digest an image tag points to. */
export type TagCheck =
  | {
      readonly kind: "moved";
      readonly digest: string;
      readonly platforms: NonNullable<Placement["Platforms"]>;
      /** Set if the image is in the cluster's image store. */
      readonly isStored?: true;
    }
  /** The service already runs the digest, or the digest was rolled back. */
  | { readonly kind: "known"; readonly digest: string }
  | { readonly kind: "failed"; readonly reason: string };

/** The author of automatic updates in the audit log and the service history. */
export const automaticUpdateAuthor = "the label skein.follow";

const maxRolledBackDigests = 100;

/** Returns the interval between checks, or undefined if the service's tag must not be checked. */
export function getFollowInterval({ spec, removedAt }: Service): number | undefined {
  const intervalMs = removedAt === undefined ? parseFollowInterval(spec.Labels) : undefined;
  return intervalMs === undefined || isStopped(spec) ? undefined : intervalMs;
}

/** Whether an automatic update must wait, because it would interrupt another operation or a job's run. */
export function blocksAutomaticUpdate(view: OperationView, service: Service): boolean {
  if (service.runs !== undefined && findActiveRun(service.runs) !== undefined) return true;
  return findBlocker(view, service, { kind: "automaticUpdate" }) !== undefined;
}

/** Whether the service should be updated automatically if its image tag points to this digest. */
export function isNewDigest(service: Service, digest: string): boolean {
  return digest !== getDigest(getRequestedService(service).spec) && !wasRolledBack(service, digest);
}

/**
 * Whether the digest was rolled back. The digest of the last automatic update is always treated as rolled back, because
 * some rollbacks are not recorded. For example, a user may redeploy the previous image, or a leader that runs an older
 * version may roll the update back.
 */
function wasRolledBack({ follow }: Service, digest: string): boolean {
  return follow?.rolledBack?.includes(digest) === true || follow?.update?.to.endsWith(`@${digest}`) === true;
}

/**
 * Returns the new state after a tag check that does not trigger an update. Returns the same object if nothing has
 * changed.
 */
export function recordTagCheck(
  service: Service,
  check: Exclude<TagCheck, { readonly kind: "moved" }>,
  now: Instant,
): FollowState | undefined {
  const { follow } = service;
  const { failure, skipped, ...rest } = follow ?? {};
  if (check.kind === "failed") {
    const { reason } = check;
    return failure?.reason === reason ? follow : { ...follow, failure: { reason, since: failure?.since ?? now } };
  }
  const { digest } = check;
  if (digest !== getDigest(getRequestedService(service).spec)) {
    if (skipped?.digest !== digest) return { ...rest, skipped: { digest, since: now } };
    return failure === undefined ? follow : { ...rest, skipped };
  }
  // Remove the record of the last automatic update if it is outdated. This is the case if a user has manually deployed
  // the tag's current digest.
  if (rest.update?.to.endsWith(`@${digest}`) === false) return omit(rest, ["update"]);
  return failure === undefined && skipped === undefined ? follow : rest;
}

/** Returns the `follow` state of the service after a rollback to the spec `to`. */
export function recordRollback(service: Service, to: ServiceSpec, now: Instant): Pick<Service, "follow"> {
  const hasFollowLabel = [service.spec, to].some(({ Labels }) => parseFollowInterval(Labels) !== undefined);
  const [digest, restoredDigest] = [getDigest(getRequestedService(service).spec), getDigest(to)];
  if ((!hasFollowLabel && service.follow === undefined) || digest === undefined || digest === restoredDigest) return {};
  const { skipped: _, ...follow } = service.follow ?? {};
  const otherRolledBackDigests = (follow.rolledBack ?? []).filter(
    (other) => other !== digest && other !== restoredDigest,
  );
  const isLastAutomaticUpdate = follow.update?.to.endsWith(`@${digest}`) === true;
  return {
    follow: {
      ...follow,
      rolledBack: [...otherRolledBackDigests, digest].slice(-maxRolledBackDigests),
      ...(isLastAutomaticUpdate && { skipped: { digest, since: now } }),
    },
  };
}

function getDigest({ TaskTemplate }: ServiceSpec): string | undefined {
  return parseRegistryReference(TaskTemplate.ContainerSpec.Image).digest;
}
