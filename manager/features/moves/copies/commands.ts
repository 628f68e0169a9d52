import type { CoreCommand } from "../../../../model/cluster/command.ts";
import { type Volume, volumeId } from "../../../../model/cluster/volume.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import {
  attractsTasks,
  getRetirementTime,
  getSuccessorHost,
  isPermanentOldCopy,
  mayHoldLocalData,
} from "../../../../model/volume/copy-state.ts";
import { respondOk } from "../../../api/command-route.ts";
import { permissionError } from "../../../authz/rbac/errors.ts";
import { describeTargetNode } from "../../../control/audit/describe.ts";
import { requireRow } from "../../../control/check.ts";
import type { CommandTable } from "../../../control/commands/definition.ts";
import { checkAndRemoveNode, parseNodeRemoval } from "../../../control/commands/node.ts";
import type { Context } from "../../../control/context.ts";
import { describeKeptFiles } from "../../../control/gate/removals.ts";
import { forgetVolume, useVolume } from "../../../control/volume.ts";
import { createDraft, type Draft } from "../../../store/draft.ts";
import { describeNewerStandby, describeStandbyOf } from "../../../volume/recovery.ts";
import { requireRemovableCopy } from "../../../volume/removal.ts";
import { handleExport, handlePreview, handleRemoval, handleRevert, respondWithEffects } from "../api/copy-routes.ts";
import { handleImportCheck, parseImportTarget } from "../api/import-route.ts";
import { checkImport, type ImportTarget, recordImport } from "./import.ts";
import { authorizeRevert, noteRevertedVolume, planRevert, type RevertVolume } from "./revert.ts";

/* Removes the copies that moves and recoveries leave behind, and previews a user's decision about a copy. */

export interface RemoveVolume {
  readonly kind: "removeVolume";
  readonly name: string;
  readonly nodeId: NodeId;
  readonly force: boolean;
}

export type CopyChange =
  | RemoveVolume
  | RevertVolume
  | Extract<CoreCommand, { readonly kind: "useVolume" | "forgetVolume" | "removeNode" }>;

type CopyCommand =
  | { readonly kind: "exportVolume"; readonly name: string; readonly nodeId: NodeId }
  | (ImportTarget & { readonly kind: "checkVolumeImport" })
  | (ImportTarget & { readonly kind: "importVolume" })
  | RemoveVolume
  | RevertVolume
  | { readonly kind: "previewCopyChange"; readonly change: CopyChange };

declare module "../../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly copies: CopyCommand;
  }
}

const importStep = { method: "POST", role: "admin", isInternal: true, isRepeatable: true } as const;

export const copyCommands: CommandTable<CopyCommand> = {
  removeVolume: {
    routes: [{ method: "DELETE", path: "/skein/v1/volumes/:id", role: "admin", handle: handleRemoval }],
    access: "admin",
    // The node deletes the volume, and its next report drops the record.
    audit: { table: "volume", action: "volume rm", getDetails: describeTargetNode, isReadOnly: true },
    apply: (draft, command) => ({ id: requireRemovableCopy(draft, command).id, warnings: [] }),
  },
  exportVolume: {
    routes: [
      { method: "GET", path: "/skein/v1/volumes/:id/export", role: "admin", streams: true, handle: handleExport },
    ],
    access: "admin",
    audit: { table: "volume", action: "volume export", getDetails: describeTargetNode, isReadOnly: true },
    apply: (_, { name, nodeId }) => ({ id: volumeId(nodeId, name), warnings: [] }),
  },
  checkVolumeImport: {
    routes: [{ ...importStep, path: "/skein/v1/volumes/:id/import/check", handle: handleImportCheck }],
    access: "admin",
    audit: "none",
    apply: checkImport,
  },
  importVolume: {
    routes: [
      { ...importStep, path: "/skein/v1/volumes/:id/import/record", parse: parseImportTarget, respond: respondOk },
    ],
    access: "admin",
    audit: { table: "volume", action: "volume import", getDetails: describeTargetNode, isReadOnly: true },
    apply: recordImport,
  },
  revertVolume: {
    routes: [
      { method: "POST", path: "/skein/v1/volumes/:id/revert", role: "deploy", handle: handleRevert, replay: respondOk },
    ],
    access: authorizeRevert,
    audit: { table: "volume", action: "volume revert", getDetails: describeTargetNode, isReadOnly: true },
    apply: noteRevertedVolume,
  },
  previewCopyChange: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/volumes/:id/preview",
        role: "deploy",
        handle: handlePreview,
        replay: respondWithEffects,
      },
      {
        method: "POST",
        path: "/skein/v1/nodes/:id/remove/preview",
        role: "admin",
        parse: (call, rows) => ({ change: { kind: "removeNode", ...parseNodeRemoval(call, rows) } }),
        respond: respondWithEffects,
      },
    ],
    access: ({ change }, caller, rows) => {
      if (change.kind !== "revertVolume") throw permissionError(caller, "the admin role");
      authorizeRevert(change, caller, rows);
    },
    audit: "none",
    apply: (draft, { change }, context) => ({ warnings: listEffects(draft, change, context) }),
  },
};

function listEffects(draft: Draft, change: CopyChange, context: Context): readonly string[] {
  if (change.kind === "removeVolume") {
    const copy = requireRemovableCopy(draft, change);
    const hasOwnWrites =
      isPermanentOldCopy(copy) &&
      `, which may have the only record of the last writes before the switch to ${getSuccessorHost(copy)}`;
    return [
      `delete the files of ${describeCopy(copy)}${hasOwnWrites || ""}`,
      ...(change.force ? ["remove any stopped or orphaned container that mounts it, with its anonymous volumes"] : []),
    ];
  }
  if (change.kind === "revertVolume")
    return planRevert(draft, change).map(
      ({ name, from, to }) => `move the files of volume ${name} to ${to}, and the files of ${from} to ${name}`,
    );
  const trial = createDraft(draft);
  if (change.kind === "removeNode") {
    checkAndRemoveNode(trial, change, context);
    return [`remove node ${getNodeName(draft, change.id)}`];
  }
  const { id } = change.kind === "useVolume" ? useVolume(trial, change, context) : forgetVolume(trial, change, context);
  const abandoned = [...draft.volumes()]
    .filter(
      (copy) =>
        trial.touched("volume", copy.id) && (copy.id === id ? change.kind === "forgetVolume" : attractsTasks(copy)),
    )
    .map((copy) => `abandon ${describeCopy(copy)}, without deleting its files`);
  if (change.kind === "forgetVolume") {
    const hasData = (view: Draft): boolean => [...view.volumesNamed(change.name)].some(mayHoldLocalData);
    return hasData(draft) && !hasData(trial)
      ? [
          ...abandoned,
          `let the next task start with an empty volume ${change.name}${describeKeptFiles(draft, draft.volume(volumeId(change.nodeId, change.name)))}${formatAlternative(describeStandbyOf(draft, change.name))}`,
        ]
      : abandoned;
  }
  const chosen = requireRow(trial, "volume", volumeId(change.nodeId, change.name));
  const before = chosen.content === "empty" ? chosen : (draft.volume(chosen.id) ?? chosen);
  return [`switch to ${describeCopy(before)}${formatAlternative(describeNewerStandby(draft, before))}`, ...abandoned];
}

function formatAlternative(advice: string | undefined): string {
  return advice === undefined ? "" : `, although ${advice} instead`;
}

function describeCopy(copy: Volume): string {
  const retiredAt = getRetirementTime(copy);
  const age = retiredAt === undefined ? "" : ` (unused since ${new Date(retiredAt).toISOString()})`;
  return `volume ${copy.name} on ${copy.hostname}${copy.content === "empty" ? " (empty)" : age}`;
}
