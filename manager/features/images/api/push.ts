import { getContentDigest } from "../../../../base/io/digest.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import type { View } from "../../../../model/cluster/view.ts";
import type { PushImageResponse } from "../../../../model/image/api.ts";
import {
  getRequiredImageCopyCount,
  isImageStoreAvailable,
  listAvailableImageHolders,
} from "../../../../model/image/copies.ts";
import { type ImageContent, listConfigDigests, type StoredImage } from "../../../../model/image/image.ts";
import { getImageOwner } from "../../../../model/image/lookup.ts";
import { getNodeName } from "../../../../model/node/description.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { convertPlatform } from "./convert.ts";
import { listAvailableLayers, selectUploadNode, uploadBlob } from "./layers.ts";
import { assembleImage } from "./manifest.ts";
import { type ImagePush, parsePush, parseStack } from "./request.ts";

/**
 * How long a push waits for the nodes to retry, once the image copy has failed on every target node that still needs
 * it.
 */
const failureGraceMs = 10_000;

/**
 * Stages the image, waits until enough nodes have a copy, and only then points the tag to the new image. An interrupted
 * push therefore leaves the tag unchanged, and repeating the request resumes the push.
 */
export async function pushImage(manager: ManagerBackend, call: Call): Promise<ApiResponse> {
  const { caller, signal } = call;
  const stack = parseStack(call);
  const push = parsePush(call);
  const { name } = push;
  const stagedImage = findPushedImage(manager.view(), push) ?? (await storeDocuments(manager, push, stack, signal));
  const { digest } = stagedImage;
  await manager.submit({ kind: "stageImage", stack, ...stagedImage, ...getPrivilegeFields(caller) }, signal);
  const { holders, failure } = await waitForCopies(manager, { stack, name, ...stagedImage }, signal);
  const discard = { kind: "discardLayers", stack, diffIds: push.configs.flatMap(({ diffIds }) => diffIds) } as const;
  if (failure !== undefined) {
    // Discard the uploaded layers, because they may have caused the failure. The next push uploads them again.
    await manager.submit(discard, signal);
    throw new SkeinError("UNKNOWN", { reason: `failed to push image ${name}: ${failure}` });
  }
  const isTagDeferred = call.query.get("deferTag") === "true";
  await manager.submit(isTagDeferred ? discard : { kind: "tagImage", stack, digest, name }, signal);
  const view = manager.view();
  const response: PushImageResponse = {
    Reference: `${name}@${digest}`,
    ...(isTagDeferred && { IsTagDeferred: true }),
    Digest: digest,
    Platforms: stagedImage.content.platforms.map(convertPlatform),
    Nodes: holders.map((id) => getNodeName(view, id)),
    Warnings: listPushWarnings(view, name, holders),
  };
  return json(200, response);
}

export function listPushWarnings(view: View, name: string, [first, ...others]: readonly NodeId[]): readonly string[] {
  const nodes = [...view.nodes()];
  const warnings: string[] = [];
  if (first !== undefined && others.length === 0 && nodes.length > 1) {
    const cause = "the other nodes are down";
    warnings.push(
      `only node ${getNodeName(view, first)} has image ${name}, because ${cause}; a second copy is made when a node becomes available`,
    );
  }
  return warnings;
}

function getPrivilegeFields({ role, privileged }: Caller): { readonly isUnprivileged?: true } {
  return role === "admin" || privileged === true ? {} : { isUnprivileged: true };
}

interface StagedImage {
  readonly digest: string;
  readonly content: ImageContent;
  readonly seeds: readonly NodeId[];
}

/**
 * Finds a stored image with the same configs. Reusing the stored image keeps the digest stable, even if the layers were
 * uploaded again with different compression.
 */
function findPushedImage(view: View, { configs }: ImagePush): StagedImage | undefined {
  const configDigests = configs.map(({ bytes }) => getContentDigest(bytes)).join();
  for (const image of view.images()) {
    const { id, mediaType, blobs, platforms, owners } = image;
    if (listConfigDigests(image).join() !== configDigests || owners.every(({ source }) => source !== undefined))
      continue;
    if (listAvailableImageHolders(view, image).length > 0)
      return { digest: id, content: { mediaType, blobs, platforms }, seeds: [] };
  }
  return undefined;
}

/** Generates the manifests, and stores them on a node together with the configs. */
async function storeDocuments(
  manager: ManagerBackend,
  push: ImagePush,
  stack: string,
  signal: AbortSignal,
): Promise<StagedImage> {
  const layers = listAvailableLayers(manager.view(), stack);
  const node = selectUploadNode(manager);
  const seeds = new Set([node.id]);
  const { digest, content, documents } = assembleImage(push.configs, (diffId) => {
    const availableLayer = layers.get(diffId);
    if (availableLayer === undefined) {
      const reason = `failed to push image ${push.name}: the cluster does not have layer ${diffId}; push the image again`;
      throw new SkeinError("CONFLICT", { reason });
    }
    for (const id of availableLayer.nodes) seeds.add(id);
    return availableLayer.layer;
  });
  await Promise.all(documents.map((source) => uploadBlob(manager, { node, request: {}, source, signal })));
  return { digest, content, seeds: [...seeds] };
}

interface PushTarget extends StagedImage {
  readonly stack: string;
  readonly name: string;
}

interface CopyResult {
  readonly holders: readonly NodeId[];
  readonly failure?: string;
}

/**
 * Waits until enough nodes have a copy of the image. There is no timeout while a node is still downloading, because a
 * large image can take arbitrarily long.
 */
async function waitForCopies(
  manager: ManagerBackend,
  { stack, digest, name, seeds }: PushTarget,
  requestSignal: AbortSignal,
): Promise<CopyResult> {
  // A repeated push has no seeds if a node already has a complete copy. That node can fail too. A push with seeds does
  // not depend on the holders, which may include a node that failed during an earlier push.
  const sources = seeds.length > 0 ? seeds : (manager.view().image(digest)?.holders ?? []);
  const watchController = new AbortController();
  const changes = manager.watch(AbortSignal.any([requestSignal, watchController.signal]))[Symbol.asyncIterator]();
  let failureTimer: NodeJS.Timeout | undefined;
  try {
    for (let isWatching = true; ; isWatching = await waitForRelevantChange(changes)) {
      requestSignal.throwIfAborted();
      const view = manager.view();
      const image = view.image(digest);
      if (image === undefined || getImageOwner(image, stack) === undefined)
        throw new SkeinError("CONFLICT", { reason: `image ${name} was removed during the push: push it again` });
      const holders = listAvailableImageHolders(view, image);
      if (holders.length >= getRequiredImageCopyCount(view)) return { holders };
      // Ignore download errors while a node with the layers is still reconnecting after a leader change.
      const isReconnecting = sources.some((id) => view.node(id)?.status.state === "unknown");
      const failure = isReconnecting ? undefined : describeStall(view, image);
      const unavailableSourceId = sources.find((id) => !isImageStoreAvailable(view.node(id)));
      if (failure !== undefined && unavailableSourceId !== undefined && holders.length === 0) {
        const reason = `failed to push image ${name}: node ${getNodeName(view, unavailableSourceId)} failed during the push; push the image again`;
        throw new SkeinError("CONFLICT", { reason });
      }
      if (!isWatching) return { holders, failure: failure ?? "the nodes did not store the image" };
      if (failure === undefined) clearTimeout(failureTimer);
      failureTimer =
        failure === undefined ? undefined : (failureTimer ?? setTimeout(() => watchController.abort(), failureGraceMs));
    }
  } finally {
    clearTimeout(failureTimer);
    watchController.abort();
  }
}

/** Returns false if the watch has ended. Throws NO_LEADER if this manager is no longer the leader. */
async function waitForRelevantChange(
  changes: AsyncIterator<{ readonly change: { readonly table: string } }>,
): Promise<boolean> {
  for (let next = await changes.next(); next.done !== true; next = await changes.next()) {
    if (next.value.change.table === "image" || next.value.change.table === "node") return true;
  }
  return false;
}

/**
 * Returns an error message if copies are missing and no node is still downloading the image. Returns undefined
 * otherwise.
 */
function describeStall(view: View, { targets, holders, failures = [] }: StoredImage): string | undefined {
  const hasFailed = (id: NodeId): boolean => failures.some(({ nodeId }) => nodeId === id);
  if (targets.some((id) => isImageStoreAvailable(view.node(id)) && !holders.includes(id) && !hasFailed(id)))
    return undefined;
  if (failures.length === 0) return "the nodes that store the image's layers are unavailable; push the image again";
  return failures.map(({ nodeId, error }) => `node ${getNodeName(view, nodeId)}: ${error}`).join("; ");
}
