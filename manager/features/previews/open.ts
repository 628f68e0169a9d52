import type { Instant } from "../../../base/clock.ts";
import { omit } from "../../../base/collections.ts";
import type { CommandEnvelope, CommandResult } from "../../../model/cluster/command.ts";
import { newMeta } from "../../../model/cluster/meta.ts";
import { getOwner } from "../../../model/cluster/nested-stacks.ts";
import type { NetworkSpec } from "../../../model/network/network.ts";
import { hasNearlyFullDisk } from "../../../model/node/full-disk.ts";
import { tolerateInvalidSpec } from "../../../model/service/invalid-spec.ts";
import type { SecretOrConfigSpec } from "../../../model/service/secret.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { validateStackName } from "../../../model/shared/access-name.ts";
import { invalid, precondition, SkeinError } from "../../../model/shared/error.ts";
import {
  previewFileName,
  previewLifetimeMs,
  previewNameRule,
  splitPreviewStack,
} from "../../../model/shared/preview.ts";
import type { Preview, PreviewOptions } from "../../../model/stack/preview.ts";
import { coversStack } from "../../authz/rbac/images.ts";
import { listStacks } from "../../authz/rbac/stack-owner.ts";
import { done } from "../../control/check.ts";
import type { Context } from "../../control/context.ts";
import type { Draft } from "../../store/draft.ts";
import { createIsolationError, listNameProblems, listServiceProblems, listSubnetProblems } from "./isolation.ts";
import { markParentAccess } from "./parent-access.ts";
import { hasImages, listAwaitedHosts, listOwnVolumes } from "./remains.ts";
import { toPreviewSpec, toRestoreSpecs } from "./specs.ts";

/* Creates and renews previews. */

export interface OpenRequest {
  /** The preview's stack name. */
  readonly id: string;
  readonly options: PreviewOptions;
}

export interface PreviewContent {
  readonly isDryRun: boolean;
  readonly specs: readonly ServiceSpec[];
  readonly networks: readonly NetworkSpec[];
  readonly secrets: readonly SecretOrConfigSpec[];
  readonly configs: readonly SecretOrConfigSpec[];
}

/** Leaves enough time to build and push the images, or to restore the backups. */
const reservationMs = 12 * 3_600_000;
const previewsPerStackMax = 50;

/** Does not renew a deployed preview, because the deploy that follows may be rejected. */
export function reservePreview(draft: Draft, request: OpenRequest, { now }: Context): CommandResult {
  const preview = findOrCreate(draft, request, now);
  if (preview.lifetimeMs === undefined)
    putPreview(draft, request.id, renew(omit(preview, ["parentData"]), reservationMs, now), now);
  return done;
}

export function deployPreview(
  draft: Draft,
  request: OpenRequest & PreviewContent & CommandEnvelope,
  { now }: Context,
): CommandResult {
  const { id: stack, options, caller } = request;
  const found = findOrCreate(draft, request, now);
  const isRestoring = found.parentData === "restoring";
  if (isRestoring && options.FromBackup !== true)
    throw precondition(
      `the backups of preview ${stack} have not been restored yet: deploy with --from-backup again, or run "skein stack rm ${stack}"`,
    );
  const lifetimeMs = options.ExpiresInMs ?? found.lifetimeMs ?? previewLifetimeMs.default;
  const preview = renew({ ...found, lifetimeMs }, isRestoring ? Math.max(lifetimeMs, reservationMs) : lifetimeMs, now);
  putPreview(draft, stack, preview, now);
  const nodes = [...draft.nodes()].filter(({ status }) => status.state === "ready");
  if (nodes.length > 0 && nodes.every(hasNearlyFullDisk))
    throw precondition(
      `preview ${stack} cannot run, because the disk of every node is nearly full: remove other previews, or free up space`,
    );
  const specs = markParentAccess(draft, preview.parent, request.specs.map(toPreviewSpec));
  // Without this check, the user would first see a conflict with production, and only one problem at a time.
  const problems = [
    // The deploy itself reports an invalid spec.
    ...specs.flatMap((spec) =>
      tolerateInvalidSpec(() => listServiceProblems({ view: draft, stack, preview }, spec), []),
    ),
    ...(["network", "secret", "config"] as const).flatMap((kind) =>
      request[`${kind}s`].flatMap((spec) => listNameProblems(stack, kind, spec)),
    ),
    ...request.networks.flatMap(listSubnetProblems),
  ];
  if (problems.length > 0) throw createIsolationError(stack, problems);
  const restoreSpecs = isRestoring ? toRestoreSpecs(draft, stack, preview.parent, specs) : undefined;
  // A dry run shows the result of the deploy that follows the restore.
  if (restoreSpecs !== undefined && !request.isDryRun) return { warnings: [], previewSpecs: restoreSpecs };
  // Any other caller could use the error to guess a secret.
  const mayCompare = preview.parentData === undefined && (caller === undefined || coversStack(caller, preview.parent));
  const copiedSecrets = mayCompare ? listCopiedSecrets(draft, preview, request) : [];
  if (copiedSecrets.length > 0) throw createIsolationError(stack, copiedSecrets);
  return { warnings: specs.flatMap(listReservationWarnings), previewSpecs: specs };
}

function listReservationWarnings({ Name, TaskTemplate }: ServiceSpec): readonly string[] {
  if ((TaskTemplate.Resources?.Reservations?.GenericResources ?? []).length === 0) return [];
  return [
    `service ${Name} reserves generic resources such as GPUs, which production then lacks for an update or a failover: unless the preview needs them, set "reservations: !reset null" in ${previewFileName}`,
  ];
}

function listCopiedSecrets(draft: Draft, { parent }: Preview, { secrets }: PreviewContent): readonly string[] {
  const values = new Set(
    [...draft.secrets()].flatMap(({ spec }) => (getOwner(spec.Labels) === parent ? spec.Data : [])),
  );
  return secrets
    .filter(({ Data }) => values.has(Data))
    .map(
      ({ Name }) =>
        `secret ${Name} has the same value as a secret of stack ${parent}, and a pull request could read it: declare it under secrets as "!override { environment: VARIABLE }"`,
    );
}

function renew(preview: Preview, ms: number, now: Instant): Preview {
  return { ...preview, renewedAt: now, expiresAt: now + ms };
}

export function putPreview(draft: Draft, id: string, preview: Preview, now: Instant): void {
  draft.put("stack", { id, meta: newMeta(now), revisions: [], ...draft.stack(id), preview });
}

function findOrCreate(draft: Draft, { id: stack, options }: OpenRequest, now: Instant): Preview {
  const { ExpiresInMs = previewLifetimeMs.default, FromBackup = false } = options;
  if (ExpiresInMs < previewLifetimeMs.min || ExpiresInMs > previewLifetimeMs.max)
    throw invalid("ExpiresInMs: the lifetime of a preview must be between 1 second and 365 days");
  const existing = draft.stack(stack)?.preview;
  const preview = existing === undefined || existing.removal !== undefined ? create(draft, stack, now) : existing;
  if (!FromBackup || preview.parentData !== undefined) return preview;
  if (
    preview.lifetimeMs !== undefined ||
    draft.has("service", "stack", stack) ||
    listOwnVolumes(draft, stack).length > 0
  )
    throw precondition(
      `preview ${stack} already has its own data, and --from-backup applies only to a new preview: run "skein stack rm ${stack}" first`,
    );
  return { ...preview, parentData: "restoring" };
}

function create(draft: Draft, stack: string, now: Instant): Preview {
  const parent = splitPreviewStack(stack)?.parent;
  if (parent === undefined || validateStackName(stack) !== undefined)
    throw invalid(`invalid preview name: use STACK--NAME with at most 63 characters; in NAME, ${previewNameRule}`);
  if (draft.stack(parent)?.preview !== undefined)
    throw invalid(`stack ${parent} is itself a preview: name the stack that it belongs to`);
  requireUnusedName(draft, stack);
  const siblings = [...draft.stacks()].filter(({ preview }) => preview?.parent === parent && !preview.removal);
  if (siblings.length >= previewsPerStackMax) {
    // `stack ls` does not list these previews.
    const reserved = siblings.filter(({ preview }) => preview?.lifetimeMs === undefined).map(({ id }) => id);
    const hint =
      reserved.length === 0 ? "" : `. These previews count, but have not been deployed: ${reserved.join(" ")}`;
    throw precondition(
      `stack ${parent} has reached the limit of ${previewsPerStackMax} previews: remove one with "skein stack rm"${hint}`,
    );
  }
  return { id: `${stack}@${now}`, parent, renewedAt: now, expiresAt: now };
}

/** The removal deletes everything with the stack's name, so a preview must not adopt the objects of an ordinary stack. */
function requireUnusedName(draft: Draft, stack: string): void {
  const row = draft.stack(stack);
  if (row?.preview !== undefined) {
    const hosts = listAwaitedHosts(draft, stack).join(", ");
    const fix = hosts === "" ? "retry in a moment" : `choose another name, or wait until ${hosts} is back`;
    throw new SkeinError("CONFLICT", { reason: `preview ${stack} is still being removed: ${fix}` });
  }
  const isTaken =
    row !== undefined ||
    [...listStacks(draft)].some((other) => other === stack || other.startsWith(`${stack}_`)) ||
    [...draft.volumes()].some((copy) => copy.stack === stack || copy.name.startsWith(`${stack}_`)) ||
    [...draft.backupRuns()].some(({ service }) => service?.stack === stack) ||
    hasImages(draft, stack);
  if (isTaken)
    throw new SkeinError("CONFLICT", {
      reason: `the name ${stack} belongs to an ordinary stack, or to its volumes or images: choose another preview name`,
    });
}
