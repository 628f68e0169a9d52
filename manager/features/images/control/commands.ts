import type { Caller } from "../../../../model/cluster/access.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import type { RemoveImageResponse } from "../../../../model/image/api.ts";
import { json } from "../../../api/call.ts";
import { respondNoContent } from "../../../api/command-route.ts";
import { readJson } from "../../../api/http/body.ts";
import { permissionError } from "../../../authz/rbac/errors.ts";
import { coversStack } from "../../../authz/rbac/images.ts";
import { done } from "../../../control/check.ts";
import type { CommandTable } from "../../../control/commands/definition.ts";
import type { Context } from "../../../control/context.ts";
import type { Draft } from "../../../store/draft.ts";
import { countJsonBytes } from "../../../store/entry-size.ts";
import { pushImage } from "../api/push.ts";
import { handleRemoveImage } from "../api/routes.ts";
import { type SavedLayer, uploadsPath } from "../api/upload.ts";
import type { ImageCommand } from "../command-types.ts";
import { findGarbage } from "../garbage.ts";
import { planPlacements } from "../placement.ts";
import { putOrDropImage, removeImage } from "./owners.ts";
import { discardLayers, saveLayer, stageImage, tagImage } from "./push.ts";

/**
 * The size limit for the Raft entry of one automatic image command. The leader sends another command for the remaining
 * images.
 */
const maxBatchBytes = 512 * 1024;

declare module "../../../../model/cluster/command.ts" {
  interface CommandTypes {
    readonly images: ImageCommand;
  }
}

export const commands: CommandTable<ImageCommand> = {
  saveLayer: {
    routes: [
      {
        method: "POST",
        path: uploadsPath,
        role: "admin",
        // A client must not be able to register a layer without uploading its data.
        isInternal: true,
        parse: (call) => readJson(call) as SavedLayer, // The cast is safe because a manager wrote the body.
        respond: respondNoContent,
      },
    ],
    access: requireStack,
    audit: "none",
    apply: saveLayer,
  },
  discardLayers: {
    access: requireStack,
    audit: "none",
    apply: (draft, { stack, diffIds }) => discardLayers(draft, stack, diffIds),
  },
  stageImage: { access: requireStack, audit: "none", apply: stageImage },
  tagImage: {
    routes: [
      {
        method: "POST",
        path: "/skein/v1/images",
        role: "deploy",
        streams: true,
        isRepeatable: true,
        handle: pushImage,
      },
    ],
    access: requireStack,
    audit: { table: "image", action: "image push", getSubject: ({ name }) => name, getDetails: describeImage },
    apply: tagImage,
  },
  removeImage: {
    routes: [
      {
        method: "DELETE",
        path: "/skein/v1/images",
        role: "deploy",
        handle: handleRemoveImage,
        replay: () => json(200, { Untagged: [] } satisfies RemoveImageResponse),
      },
    ],
    access: requireStack,
    audit: {
      table: "image",
      action: "image rm",
      getSubject: ({ tags, digest }) => tags.join(" ") || digest,
      getDetails: describeImage,
    },
    apply: removeImage,
  },
  placeImages: { access: "admin", audit: "none", apply: placeImages },
  collectImages: { access: "admin", audit: "none", apply: collectImages },
};

function requireStack({ stack }: { readonly stack: string }, caller: Caller): void {
  if (!coversStack(caller, stack)) throw permissionError(caller, "permission to change images of other stacks");
}

function describeImage({ stack, digest }: { readonly stack: string; readonly digest: string }): readonly string[] {
  return [...(stack === "" ? [] : [`stack ${stack}`]), `digest ${digest}`];
}

function placeImages(draft: Draft, command: ImageCommand & { kind: "placeImages" }): CommandResult {
  for (const image of takeBatch(planPlacements(draft, command))) draft.put("image", image);
  return done;
}

function collectImages(draft: Draft, _: unknown, { now }: Context): CommandResult {
  const { images, uploadIds } = findGarbage(draft, now);
  for (const image of takeBatch(images)) putOrDropImage(draft, image);
  for (const id of uploadIds) draft.drop("layerUpload", id);
  return done;
}

function takeBatch<Row extends object>(rows: Iterable<Row>): readonly Row[] {
  const batch: Row[] = [];
  let bytes = 0;
  for (const row of rows) {
    batch.push(row);
    bytes += countJsonBytes(row);
    if (bytes >= maxBatchBytes) break;
  }
  return batch;
}
