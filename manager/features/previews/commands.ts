import type { Caller } from "../../../model/cluster/access.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import { parsePreviewOptions } from "../../../model/parse/preview-options.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { splitPreviewStack } from "../../../model/shared/preview.ts";
import { getIdParameter, respondOk } from "../../api/command-route.ts";
import { readJson } from "../../api/http/body.ts";
import { notFoundError, permissionError } from "../../authz/rbac/errors.ts";
import { coversStack } from "../../authz/rbac/images.ts";
import { coversPreview, withPreviews } from "../../authz/rbac/previews.ts";
import type { ClusterViews } from "../../authz/rbac/visible-view.ts";
import { done } from "../../control/check.ts";
import type { AuditRule, CommandTable } from "../../control/commands/definition.ts";
import type { Context } from "../../control/context.ts";
import type { Draft } from "../../store/draft.ts";
import { deployPreview, type OpenRequest, type PreviewContent, putPreview, reservePreview } from "./open.ts";
import {
  dropDeletedVolume,
  expirePreview,
  forgetPreview,
  removeObjects,
  removePreview,
  removeServices,
  requirePreview,
} from "./removal.ts";

type PreviewCommand =
  | ({ readonly kind: "reservePreview" } & OpenRequest)
  /** A part of `deployStack`. Creates or renews the preview, and checks the content of the deploy. */
  | ({ readonly kind: "deployPreview" } & OpenRequest & PreviewContent)
  /** Removes the services that have received the backups. The next deploy then starts from nothing but the volumes. */
  | { readonly kind: "finishPreviewRestore"; readonly id: string }
  | { readonly kind: "removePreview"; readonly id: string }
  | { readonly kind: "expirePreview"; readonly id: string }
  | { readonly kind: "cleanUpPreview"; readonly id: string }
  /** Sent when a node has confirmed that it no longer has the volume. */
  | { readonly kind: "dropPreviewVolume"; readonly id: string; readonly volumeId: string }
  | { readonly kind: "forgetPreview"; readonly id: string };

declare module "../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly previews: PreviewCommand;
  }
  interface CommandResult {
    /** The specs that the deploy of a preview writes in place of the requested specs. */
    readonly previewSpecs?: readonly ServiceSpec[];
  }
}

const path = "/skein/v1/previews/:id";

export const commands: CommandTable<PreviewCommand> = {
  reservePreview: {
    routes: [
      {
        method: "POST",
        path,
        role: "deploy",
        parse: (call) => ({ id: getIdParameter(call), options: parsePreviewOptions(readJson(call)) }),
        respond: respondOk,
      },
    ],
    access: authorizeOpen,
    audit: auditAs("preview reserve"),
    isCompound: true,
    apply: afterRemoval(reservePreview),
  },
  deployPreview: { access: authorizeOpen, audit: "none", isCompound: true, apply: afterRemoval(deployPreview) },
  finishPreviewRestore: {
    routes: [
      {
        method: "POST",
        path: `${path}/restored`,
        role: "deploy",
        parse: (call) => ({ id: getIdParameter(call) }),
        respond: respondOk,
      },
    ],
    access: requireOwnPreview,
    audit: auditAs("preview restore"),
    isCompound: true,
    apply: (draft, { id }, context) => {
      const preview = requirePreview(draft, id);
      if (preview.parentData !== "restoring" || preview.removal !== undefined) return done;
      removeServices(draft, id, context);
      putPreview(draft, id, { ...preview, parentData: "restored" }, context.now);
      return done;
    },
  },
  removePreview: {
    routes: [
      { method: "DELETE", path, role: "deploy", parse: (call) => ({ id: getIdParameter(call) }), respond: respondOk },
    ],
    access: requireOwnPreview,
    audit: auditAs("stack rm"),
    isCompound: true,
    apply: (draft, { id }, context) => removePreview(draft, id, context),
  },
  expirePreview: {
    access: "admin",
    audit: auditAs("preview expire"),
    isCompound: true,
    apply: (draft, { id }, context) => expirePreview(draft, id, context),
  },
  cleanUpPreview: {
    access: "admin",
    audit: "none",
    isCompound: true,
    apply: (draft, { id }, context) => removeObjects(draft, id, context),
  },
  dropPreviewVolume: {
    access: "admin",
    audit: "none",
    apply: (draft, { id, volumeId }) => dropDeletedVolume(draft, id, volumeId),
  },
  forgetPreview: {
    access: "admin",
    audit: "none",
    isCompound: true,
    apply: (draft, { id }, context) => forgetPreview(draft, id, context),
  },
};

/** Finishes the removal of an earlier preview with the same name first, so that the new preview inherits nothing. */
function afterRemoval<Request extends OpenRequest>(
  open: (draft: Draft, request: Request, context: Context) => CommandResult,
): typeof open {
  return (draft, request, context) => {
    forgetPreview(draft, request.id, context);
    return open(draft, request, context);
  };
}

function authorizeOpen({ id, options }: OpenRequest, caller: Caller, { all }: ClusterViews): void {
  const parent = splitPreviewStack(id)?.parent;
  if (parent === undefined) return; // The command rejects the name.
  const existing = all.stack(id)?.preview;
  const hasParentData = existing?.parentData !== undefined && existing.removal === undefined;
  if (!coversPreview(caller, { parent }) && !coversStack(withPreviews(caller, all), id))
    throw permissionError(caller, `permission to deploy previews of stack ${parent}`);
  if (coversStack(caller, parent)) return;
  if (options.FromBackup === true)
    throw permissionError(caller, `access to stack ${parent}, which --from-backup requires`);
  if (hasParentData) throw permissionError(caller, `access to stack ${parent}, whose data preview ${id} contains`);
}

/** A pipeline that may not remove a preview with production data must fail, instead of finding nothing to remove. */
function requireOwnPreview({ id }: { readonly id: string }, caller: Caller, rows: ClusterViews): void {
  const preview = rows.all.stack(id)?.preview;
  if (preview !== undefined && coversStack(withPreviews(caller, rows.all), id)) return;
  if (preview === undefined || !coversPreview(caller, { parent: preview.parent })) throw notFoundError("preview", id);
  throw permissionError(caller, `access to stack ${preview.parent}, whose data preview ${id} contains`);
}

function auditAs(action: string): AuditRule<{ readonly id: string }, "stack"> {
  return { table: "stack", action, getSubject: ({ id }) => id };
}
