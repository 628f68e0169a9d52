import { hash } from "node:crypto";
import type { Clock, MonotonicTime } from "../../../../base/clock.ts";
import { abortable } from "../../../../base/io/abortable.ts";
import { withTimeout } from "../../../../base/io/with-timeout.ts";
import { asArray, asObject, asString } from "../../../../base/json.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { targetImageCopyCount } from "../../../../model/image/copies.ts";
import { type ImageContent, isDigest } from "../../../../model/image/image.ts";
import { getStackName } from "../../../../model/image/lookup.ts";
import { getHostname } from "../../../../model/node/description.ts";
import type { Node } from "../../../../model/node/node.ts";
import {
  type CacheRequest,
  type CacheResponse,
  imageCacheTimeouts,
  isImageCacheOn,
  maxCacheRequestBytes,
} from "../../../../model/registry/cache.ts";
import { describeImage, type ManifestDocument } from "../../../../model/registry/manifest.ts";
import { parseRegistryReference } from "../../../../model/registry/reference.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId, type NodeId, type TaskId } from "../../../../model/shared/id.ts";
import { findUsableCopy, getNodePlatform, listClusterPlatforms, planDownload, type RequiredImage } from "../cache.ts";

export interface CachePort {
  readonly view: () => View;
  readonly clock: Pick<Clock, "monotonic">;
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
}

interface Lease {
  readonly taskId: TaskId;
  readonly nodeId: NodeId;
  until: MonotonicTime;
  readonly ended: PromiseWithResolvers<void>;
}

/** A task that needs an image from an external registry. */
interface ImageRequester {
  readonly taskId: TaskId;
  readonly node: Node;
  readonly wanted: RequiredImage;
}

const engineFallbackResponse: CacheResponse = { action: "useEngine" };

/**
 * For each image, selects one task that downloads the image from its external registry. Then adds the downloaded image
 * to the cluster's image store. Download leases are kept only in memory, because a lost lease causes at most one extra
 * download.
 */
export class ImageCacheCoordinator {
  readonly #port: CachePort;
  /**
   * The download leases, keyed by repository and digest. The key includes the repository, so that a slow registry
   * cannot delay the download of the same digest from another registry.
   */
  readonly #leases = new Map<string, Lease>();
  /**
   * The time at which each failed download may be retried. The key includes the stack, because another stack may have
   * valid credentials.
   */
  readonly #failureExpiryTimes = new Map<string, MonotonicTime>();

  constructor(port: CachePort) {
    this.#port = port;
  }

  /** Serves the RPC `CacheImage`. Throws SkeinError. */
  async handle(nodeId: NodeId, json: Uint8Array, signal: AbortSignal): Promise<CacheResponse> {
    const request = parseRequest(json);
    const requester = this.#findRequester(nodeId, request.taskId);
    if (requester === undefined) return engineFallbackResponse;
    this.#removeExpired();
    switch (request.step) {
      case "claim":
        return await this.#claim(requester, signal);
      case "renew":
        this.#acquire(requester);
        return { action: "none" };
      case "release":
        this.#release(requester, request.hasFailed);
        return { action: "none" };
      case "plan": {
        const { plan, documents } = this.#plan(requester, request.manifests);
        const blobs = plan?.missing.filter(({ digest }) => !documents.some((document) => document.digest === digest));
        return blobs === undefined ? engineFallbackResponse : { action: "getBlobs", blobs };
      }
      case "finish":
        return await this.#finish(requester, request, signal);
    }
  }

  /**
   * Returns the task's image and stack, or undefined if the image cache does not apply to the task. Both are read from
   * the cluster state rather than from the node's request.
   */
  #findRequester(nodeId: NodeId, taskId: TaskId): ImageRequester | undefined {
    const view = this.#port.view();
    const [node, task] = [view.node(nodeId), view.task(taskId)];
    if (node === undefined || task?.nodeId !== nodeId || !isImageCacheOn(view.cluster()?.spec.Labels)) return undefined;
    const { registry, path, digest } = parseRegistryReference(task.spec.ContainerSpec.Image);
    if (!isDigest(digest)) return undefined;
    return { taskId, node, wanted: { stack: getStackName(task.serviceLabels), source: `${registry}/${path}`, digest } };
  }

  async #claim(requester: ImageRequester, signal: AbortSignal): Promise<CacheResponse> {
    const response = this.#decide(requester);
    const lease = this.#leases.get(getLeaseKey(requester.wanted));
    if (response.action !== "wait" || lease === undefined) return response;
    // Wait until the current lease ends, and then let the worker request the lease again. Granting the lease here could
    // give it to a worker that has disconnected during the wait.
    await withTimeout(imageCacheTimeouts.pollMs, signal, (limited) => abortable(lease.ended.promise, limited)).catch(
      () => signal.throwIfAborted(),
    );
    return response;
  }

  #decide(requester: ImageRequester): CacheResponse {
    const { node, wanted } = requester;
    const view = this.#port.view();
    const copy = findUsableCopy(view, wanted, node);
    if (copy !== undefined) return { action: "useStore", blobCount: copy.blobs.length };
    if (this.#failureExpiryTimes.has(getFailureKey(wanted)) || !hasSeveralNodes(view)) return engineFallbackResponse;
    const hasSpace = (node.description?.fullDisks ?? []).length === 0;
    if (!hasSpace && !this.#leases.has(getLeaseKey(wanted))) return engineFallbackResponse;
    const lease = this.#acquire(requester);
    if (lease.taskId === requester.taskId) return { action: "getManifests", platforms: listClusterPlatforms(view) };
    const downloader = view.node(lease.nodeId);
    return { action: "wait", hostname: downloader === undefined ? lease.nodeId : getHostname(downloader) };
  }

  /** Takes or extends the lease, unless another task has it. Returns the current lease. */
  #acquire({ taskId, node, wanted }: ImageRequester): Lease {
    const until = this.#port.clock.monotonic() + imageCacheTimeouts.leaseMs;
    const key = getLeaseKey(wanted);
    const lease = this.#leases.get(key) ?? { taskId, nodeId: node.id, until, ended: Promise.withResolvers<void>() };
    if (lease.taskId === taskId) lease.until = until;
    this.#leases.set(key, lease);
    return lease;
  }

  #release({ taskId, wanted }: ImageRequester, hasFailed: boolean): void {
    const lease = this.#leases.get(getLeaseKey(wanted));
    if (lease?.taskId !== taskId) return;
    if (hasFailed)
      this.#failureExpiryTimes.set(getFailureKey(wanted), this.#port.clock.monotonic() + imageCacheTimeouts.failureMs);
    this.#leases.delete(getLeaseKey(wanted));
    lease.ended.resolve();
  }

  #removeExpired(): void {
    const now = this.#port.clock.monotonic();
    for (const [key, until] of this.#failureExpiryTimes) if (until <= now) this.#failureExpiryTimes.delete(key);
    for (const [key, { until, nodeId, ended }] of this.#leases) {
      if (until > now && this.#port.view().node(nodeId)?.status.state !== "down") continue;
      this.#leases.delete(key);
      ended.resolve();
    }
  }

  #plan({ node, wanted }: ImageRequester, manifests: readonly string[]) {
    const documents = manifests.map(toDocument);
    const content: ImageContent = describeImage(wanted.digest, documents, getNodePlatform(node));
    return { documents, content, plan: planDownload(this.#port.view(), wanted, content) };
  }

  async #finish(
    requester: ImageRequester,
    { manifests, downloaded }: CacheRequest & { readonly step: "finish" },
    signal: AbortSignal,
  ): Promise<CacheResponse> {
    // Plan the download again. The first plan may reuse the blobs of an image that has been removed in the meantime.
    const { content, plan } = this.#plan(requester, manifests);
    if (plan === undefined || plan.missing.some(({ digest }) => !downloaded.includes(digest)))
      return engineFallbackResponse;
    const seeds = [requester.node.id, ...plan.seeds];
    // Mark the image as unprivileged, because any deployer can trigger a download. Otherwise an image that is later
    // pushed with the same digest would be trusted because of the cached copy.
    await this.#port.submit({ kind: "stageImage", ...requester.wanted, content, seeds, isUnprivileged: true }, signal);
    this.#release(requester, false);
    return { action: "useStore", blobCount: content.blobs.length };
  }
}

/**
 * Whether the cluster has enough nodes for caching to be useful. On a single node, the cache would only store every
 * image twice.
 */
function hasSeveralNodes(view: View): boolean {
  return [...view.nodes()].length >= targetImageCopyCount;
}

function getLeaseKey({ source, digest }: RequiredImage): string {
  return `${source}@${digest}`;
}

function getFailureKey(wanted: RequiredImage): string {
  return `${getLeaseKey(wanted)} ${wanted.stack}`;
}

function toDocument(base64: string): ManifestDocument {
  const bytes = Buffer.from(base64, "base64");
  return { digest: `sha256:${hash("sha256", bytes)}`, size: bytes.length, text: bytes.toString("utf8") };
}

function parseRequest(json: Uint8Array): CacheRequest {
  const fields = json.length <= maxCacheRequestBytes ? parseObject(json) : {};
  const taskId = asId<"task">(asString(fields["taskId"]));
  const manifests = [...new Set(asArray(fields["manifests"]).slice(0, 64).map(asString))];
  const { step } = fields;
  if (step === "claim" || step === "renew") return { taskId, step };
  if (step === "release") return { taskId, step, hasFailed: fields["hasFailed"] === true };
  if (step === "plan") return { taskId, step, manifests };
  if (step === "finish") return { taskId, step, manifests, downloaded: asArray(fields["downloaded"]).map(asString) };
  const reason = `an image cache request must be a JSON object of at most ${maxCacheRequestBytes} bytes with a valid step field`;
  throw new SkeinError("BAD_REQUEST", { reason });
}

function parseObject(json: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return asObject(JSON.parse(Buffer.from(json).toString("utf8")));
  } catch {
    return {}; // Treat invalid JSON as an empty request. The caller rejects an empty request, because it has no `step` field.
  }
}
