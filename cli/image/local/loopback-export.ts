import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { finished } from "node:stream/promises";
import { getErrorMessage } from "../../../base/error.ts";
import { getContentDigest } from "../../../base/io/digest.ts";
import { createApi, type DaemonApi } from "../../api/client.ts";
import type { Context } from "../../command.ts";
import type { LocalDocker } from "./docker.ts";
import { type ExportedImage, PartialExportError, parseConfig } from "./exported-image.ts";
import { LayerReceiver } from "./layer-receiver.ts";
import { type FileRange, readRange, type Spool } from "./spool.ts";

/*
 * Exports an image by having Docker push it to a temporary registry in the CLI. This works only if the engine runs on
 * this host, or is reached over SSH. With the classic image store, it is faster than `docker save`, which copies every
 * layer twice even if only one small layer has changed. `docker push` reads only the layers that the registry lacks.
 */

interface EngineInfo {
  readonly Name?: string;
  readonly DriverStatus?: readonly (readonly string[])[] | null;
  readonly SecurityOptions?: readonly string[] | null;
}

export interface EngineLink {
  /** The local socket of the engine's API. */
  readonly socket: string;
  /** The address at which the engine reaches the registry. */
  readonly registryAddress: string;
  close?(): Promise<void>;
}

interface ExportSource {
  readonly link: (receiverAddress: string) => Promise<EngineLink>;
  readonly imageId: string;
  readonly spool: Spool;
  readonly signal: AbortSignal;
}

/** Fixed for the same reason as the receiver's port. It differs from that port, because the builder may be this host. */
const builderAddress = "127.0.0.1:23771";

/** Returns a way to link the engine to the registry, if the engine can reach a loopback interface that the CLI can use. */
export async function findEngineLink(
  { signal }: Context,
  { host, environment }: LocalDocker,
): Promise<ExportSource["link"] | undefined> {
  if (host.startsWith("ssh://"))
    return async (receiver) =>
      (await import("./builder-tunnel.ts")).openBuilderTunnel(host, { builder: builderAddress, receiver }, environment);
  if (process.platform !== "linux" || !host.startsWith("unix://")) return undefined;
  const socket = host.slice("unix://".length);
  const { Name, DriverStatus, SecurityOptions } = await createEngineApi(socket, signal)
    .get<EngineInfo>("/info")
    .catch((): EngineInfo => ({}));
  const usesContainerdStore = (DriverStatus ?? []).flat().some((text) => text.startsWith("io.containerd.snapshotter"));
  const isRootless = (SecurityOptions ?? []).includes("name=rootless");
  // Compare hostnames to check that the engine is on this host. They differ if the engine runs in a VM, as with Docker
  // Desktop, or if this process runs in a container.
  if (Name !== hostname() || isRootless || usesContainerdStore) return undefined;
  return async (registryAddress) => ({ socket, registryAddress });
}

function createEngineApi(path: string, signal: AbortSignal): DaemonApi {
  const options = { warn: () => undefined, signal, timeoutMs: 0 };
  return createApi({ kind: "unix", path, text: `unix://${path}` }, undefined, options);
}

/**
 * Exports the image config, and the layers that the engine has never pushed or pulled. All other layers are skipped at
 * first: the engine refers to them by their compressed digests, which cannot be mapped to diff IDs until the manifest
 * arrives. If the cluster needs a skipped layer, `readLayers` fetches it with another push.
 */
export async function exportThroughLoopback(source: ExportSource): Promise<ExportedImage> {
  const first = await receivePush(source, (digest) => digest !== source.imageId);
  const range = first.blobs.get(source.imageId);
  const content = range && (await readRange(range));
  if (content === undefined || getContentDigest(content) !== source.imageId)
    throw new PartialExportError("Docker did not send the image's config");
  const config = parseConfig(content);
  const getLayers = ({ digests, blobs }: ReceivedImage) =>
    config.diffIds.flatMap((diffId, index) => {
      const layer = blobs.get(digests[index] ?? "");
      return layer === undefined ? [] : [[diffId, layer] as const];
    });
  return {
    configs: [config],
    async readLayers(diffIds) {
      const layers = new Map(getLayers(first));
      const neededDiffIds = new Set(diffIds.filter((diffId) => config.diffIds.includes(diffId) && !layers.has(diffId)));
      if (neededDiffIds.size === 0) return layers;
      const skippedDigests = new Set(
        first.digests.filter((_, index) => !neededDiffIds.has(config.diffIds[index] ?? "")),
      );
      return new Map([...layers, ...getLayers(await receivePush(source, (digest) => skippedDigests.has(digest)))]);
    },
  };
}

interface ReceivedImage {
  /** The digests of the compressed layers, in order. */
  readonly digests: readonly string[];
  readonly blobs: ReadonlyMap<string, FileRange>;
}

async function receivePush(source: ExportSource, isSkipped: (digest: string) => boolean): Promise<ReceivedImage> {
  const { imageId, spool } = source;
  const receiver = new LayerReceiver(spool);
  const failure = new AbortController();
  receiver.isSkipped = isSkipped;
  receiver.onError = (error) => failure.abort(error);
  const link = await source.link(await receiver.listen()).catch((error: unknown) => {
    receiver.close();
    throw new PartialExportError(getErrorMessage(error));
  });
  const engine = createEngineApi(link.socket, source.signal);
  const repo = `${link.registryAddress}/skein-export`;
  const tag = randomBytes(8).toString("hex");
  try {
    await engine.post(`/images/${imageId}/tag`, { query: { repo, tag } });
    const signal = AbortSignal.any([source.signal, failure.signal]);
    const headers = { "x-registry-auth": btoa("{}") };
    // Wait for the end of the response. It is a stream of progress messages that closes when the push has finished.
    await finished(
      (await engine.stream(`/images/${repo}/push`, { tag }, signal, { method: "POST", headers })).resume(),
    );
    const manifest = receiver.manifests.get(tag);
    if (manifest === undefined) throw new PartialExportError(`Docker failed to push the image to ${repo}`);
    // The cast follows the OCI image specification.
    const { layers } = JSON.parse(manifest.toString()) as { readonly layers?: readonly { readonly digest: string }[] };
    return { digests: (layers ?? []).map(({ digest }) => digest), blobs: receiver.blobs };
  } catch (error) {
    failure.signal.throwIfAborted();
    source.signal.throwIfAborted();
    throw new PartialExportError(getErrorMessage(error));
  } finally {
    receiver.close();
    // Ignore errors, because a leftover tag is harmless and a cleanup error must not hide the result of the push.
    await engine.delete(`/images/${repo}:${tag}`, { noprune: "1" }).catch(() => undefined);
    await link.close?.();
  }
}
