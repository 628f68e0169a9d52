import type { View } from "../../../../model/cluster/view.ts";
import type { MissingLayersResponse, RemoveImageResponse } from "../../../../model/image/api.ts";
import type { ImageOwner, StoredImage } from "../../../../model/image/image.ts";
import { getImageOwner, getReferenceDigest, normalizeTag } from "../../../../model/image/lookup.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, type ClusterRoute, json, readRoute } from "../../../api/call.ts";
import { parseStrictBoolean } from "../../../api/http/query.ts";
import { storedDistributionRoute } from "../../../api/image/distribution.ts";
import type { LocalRoute } from "../../../api/local-route.ts";
import { coversStack } from "../../../authz/rbac/images.ts";
import { listImageSummaries } from "./convert.ts";
import { listAvailableLayers } from "./layers.ts";
import { isUnreservedPreview, parseDiffIds, parseOptionalStack, parseStack } from "./request.ts";
import { uploadLayer, uploadNodeRoute } from "./upload.ts";

export function clusterImageRoutes(): readonly ClusterRoute[] {
  return [
    readRoute("/skein/v1/images", "view", async (rows, call) =>
      json(200, isUnreservedPreview(call) ? [] : listImageSummaries(rows.view(), parseOptionalStack(call))),
    ),
    { method: "POST", path: "/skein/v1/images/missing", role: "deploy", handle: listMissingLayers },
    { ...uploadNodeRoute, isInternal: true },
    { ...storedDistributionRoute, isInternal: true },
  ];
}

export function localImageRoutes(): readonly LocalRoute[] {
  return [{ method: "POST", path: "/skein/v1/images/layers", role: "deploy", handle: uploadLayer }];
}

async function listMissingLayers(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const layers = listAvailableLayers(manager.view(), isUnreservedPreview(call) ? undefined : parseStack(call));
  const response: MissingLayersResponse = { Missing: parseDiffIds(call).filter((diffId) => !layers.has(diffId)) };
  return json(200, response);
}

export async function handleRemoveImage(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const force = parseStrictBoolean(call.query, "force");
  const { image, owner, tags } = findImageToRemove(manager.view(), call);
  const { id: digest } = image;
  await manager.submit({ kind: "removeImage", stack: owner.stack, digest, tags, force }, call.signal);
  const remainingImage = manager.view().image(digest);
  const isImageKept =
    remainingImage !== undefined && (owner.stack === "" || getImageOwner(remainingImage, owner.stack) !== undefined);
  const response: RemoveImageResponse = { Untagged: tags, ...(!isImageKept && { Deleted: digest }) };
  return json(200, response);
}

interface ImageRemoval {
  readonly image: StoredImage;
  readonly owner: ImageOwner;
  readonly tags: readonly string[];
}

/**
 * Finds the image that the request names. Without the `stack` parameter, the name refers to the image that belongs to
 * no stack. If there is no such image and only one stack uses the name, the name refers to that stack's image.
 */
function findImageToRemove(view: View, call: Call): ImageRemoval {
  const name = call.query.get("name") ?? "";
  if (name === "") throw new SkeinError("BAD_REQUEST", { reason: "name is missing: specify a tag or a digest" });
  const stack = parseOptionalStack(call);
  const entries = [...view.images()]
    .flatMap((image) => image.owners.map((owner) => ({ image, owner, tags: owner.tags })))
    .filter(({ owner }) => (stack === undefined ? coversStack(call.caller, owner.stack) : owner.stack === stack));
  const tag = name.includes("@") ? "" : normalizeTag(name);
  const tagMatches = entries.filter(({ tags }) => tags.includes(tag)).map((entry) => ({ ...entry, tags: [tag] }));
  const [, prefix] = /^(?:sha256:)?([0-9a-f]{4,64})$/.exec(getReferenceDigest(name) ?? name) ?? [];
  const matches =
    tagMatches.length > 0 || prefix === undefined
      ? tagMatches
      : entries.filter(({ image }) => image.id.startsWith(`sha256:${prefix}`));
  const images = new Set(matches.map(({ image }) => image.id));
  if (tagMatches.length === 0 && images.size > 1)
    throw new SkeinError("AMBIGUOUS", { kind: "image", name, matches: String(images.size) });
  const match = matches.length === 1 ? matches[0] : matches.find(({ owner }) => owner.stack === "");
  if (match !== undefined) return match;
  if (matches.length === 0) throw new SkeinError("NOT_FOUND", { kind: "image", name });
  const stacks = matches.map(({ owner }) => owner.stack).sort();
  throw new SkeinError("BAD_REQUEST", {
    reason: `image ${name} exists in stacks ${stacks.join(", ")}: select a stack with --stack`,
  });
}
