import type { Command, CommandResult } from "../../../model/cluster/command.ts";
import { getOwner } from "../../../model/cluster/nested-stacks.ts";
import { getImageOwner, getStackName } from "../../../model/image/lookup.ts";
import type { Service } from "../../../model/service/service.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import type { Preview } from "../../../model/stack/preview.ts";
import { done } from "../../control/check.ts";
import type { Context } from "../../control/context.ts";
import { createDraft, type Draft, mergeDraft } from "../../store/draft.ts";
import type { IndexedView } from "../../store/reads.ts";
import { applyCopyEvent } from "../../volume/transitions.ts";
import { putPreview } from "./open.ts";
import { getExpiryTime, hasRemains, listOwnVolumes } from "./remains.ts";

/*
 * A removal first removes the services. Each later command deletes whatever has become unused, and the controller
 * deletes the volumes. The stack's row goes last, so that a new leader continues the removal.
 */

export function requirePreview(view: IndexedView, stack: string): Preview {
  const preview = view.stack(stack)?.preview;
  if (preview === undefined) throw new SkeinError("NOT_FOUND", { kind: "preview", name: stack });
  return preview;
}

export function removePreview(draft: Draft, stack: string, context: Context): CommandResult {
  const preview = requirePreview(draft, stack);
  if (preview.removal !== undefined) return done;
  const tasks = draft.find("service", "stack", stack).flatMap(({ id }) => draft.tasksOfService(id));
  const nodeIds = [...new Set(tasks.flatMap(({ nodeId }) => nodeId ?? []))];
  putPreview(draft, stack, { ...preview, removal: { at: context.now, nodeIds } }, context.now);
  removeServices(draft, stack, context);
  return removeObjects(draft, stack, context);
}

/** A deploy may have renewed the preview since the controller read it. */
export function expirePreview(draft: Draft, stack: string, context: Context): CommandResult {
  const preview = draft.stack(stack)?.preview;
  const isDue = preview !== undefined && getExpiryTime(draft, preview) <= context.now;
  return isDue ? removePreview(draft, stack, context) : done;
}

/** Also ends an unfinished revision, and drops the history, so that no later step or rollback creates a service again. */
export function removeServices(draft: Draft, stack: string, context: Context): void {
  for (const { id } of draft.find("service", "stack", stack).filter(isPresent))
    tryCommand(draft, { kind: "removeService", id }, context);
  tryCommand(draft, { kind: "forgetStack", id: stack }, context);
}

function isPresent({ removedAt, attachedTo }: Service): boolean {
  return removedAt === undefined && attachedTo === undefined;
}

/** An object stays while it is in use. */
export function removeObjects(draft: Draft, stack: string, context: Context): CommandResult {
  if (draft.stack(stack)?.preview?.removal === undefined) return done;
  for (const command of listRemovals(draft, stack)) tryCommand(draft, command, context);
  for (const image of [...draft.images()].filter((each) => getImageOwner(each, stack) !== undefined)) {
    const owners = image.owners.filter((owner) => owner.stack !== stack);
    if (owners.length === 0) draft.drop("image", image.id);
    else draft.put("image", { ...image, owners });
  }
  for (const upload of [...draft.layerUploads()]) if (upload.stack === stack) draft.drop("layerUpload", upload.id);
  return done;
}

export function listRemovals(view: IndexedView, stack: string): readonly Command[] {
  return [
    ...[...view.networks()]
      .filter(({ spec, removedAt }) => removedAt === undefined && getStackName(spec.Labels) === stack)
      .map(({ id }): Command => ({ kind: "removeNetwork", id })),
    ...(["secret", "config"] as const).flatMap((table) =>
      [...view.all(table)]
        .filter(({ spec }) => getOwner(spec.Labels) === stack)
        .map(
          ({ id }): Command =>
            table === "secret" ? { kind: "removeSecret", id: asId(id) } : { kind: "removeConfig", id: asId(id) },
        ),
    ),
  ];
}

/** A node reports only changes, so it never reports the absence of a volume that a task was about to create. */
export function dropDeletedVolume(draft: Draft, stack: string, volumeId: string): CommandResult {
  if (draft.stack(stack)?.preview?.removal === undefined) return done;
  const copy = listOwnVolumes(draft, stack).find(({ id }) => id === volumeId);
  if (copy !== undefined) applyCopyEvent(draft, copy, { kind: "drop" });
  return done;
}

/** An object that a service outside the preview uses is left to that service. */
export function forgetPreview(draft: Draft, stack: string, context: Context): CommandResult {
  if (draft.stack(stack)?.preview?.removal === undefined || hasRemains(draft, stack)) return done;
  removeObjects(draft, stack, context);
  for (const { id, service } of [...draft.backupRuns()]) if (service?.stack === stack) draft.drop("backupRun", id);
  draft.drop("stack", stack);
  return done;
}

function tryCommand(draft: Draft, command: Command, context: Context): void {
  const nested = createDraft(draft);
  try {
    context.execute?.(nested, command, context);
    mergeDraft(draft, nested);
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
  }
}
