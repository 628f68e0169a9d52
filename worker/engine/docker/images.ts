import { EngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import { getRepository } from "../../../model/service/registry-auth.ts";
import type { PullRequest } from "../engine.ts";
import { buildPullQuery } from "./image-reference.ts";
import { parseJsonLines } from "./json-lines.ts";

/** A line of the engine's pull response. `error` is deprecated since API 1.48. */
interface PullResponseLine {
  readonly id?: string;
  readonly status?: string;
  readonly progressDetail?: { readonly current?: number; readonly total?: number };
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
}

export async function pullImage(http: DockerHttp, image: string, request: PullRequest): Promise<void> {
  const { registryAuth, signal, onProgress } = request;
  const response = await http.open({
    method: "POST",
    path: "/images/create",
    query: buildPullQuery(image),
    signal,
    timeout: "pullMs",
    isLongLived: true,
    ...(registryAuth !== undefined && { headers: { "X-Registry-Auth": registryAuth } }),
  });
  // The engine reports a failed pull in the body of a response with status 200.
  for await (const line of parseJsonLines(response)) {
    const { id = "", status = "", progressDetail, error, errorDetail } = line as PullResponseLine;
    const reason = errorDetail?.message ?? error;
    if (reason !== undefined) throw new EngineError("refused", reason);
    onProgress?.({ id, status, current: progressDetail?.current ?? 0, total: progressDetail?.total ?? 0 });
  }
}

export interface ImageInspection {
  readonly Config?: { readonly Volumes?: Readonly<Record<string, unknown>> | null } | null;
  readonly RepoTags?: readonly string[] | null;
  readonly RepoDigests?: readonly string[] | null;
  readonly Descriptor?: { readonly annotations?: Readonly<Record<string, string>> };
}

/**
 * Returns the digest that the image has in its registry. The registry is taken from the name in `image`. Returns
 * undefined if the image was only built or loaded locally.
 */
export function findRegistryDigest(image: string, { RepoDigests, Descriptor }: ImageInspection): string | undefined {
  // With the containerd image store, even an image that was never pulled has a digest. Use the name annotation to
  // detect these images, because only locally built or loaded images have it.
  if (Descriptor?.annotations?.["io.containerd.image.name"] !== undefined) return undefined;
  const repository = getRepository(image);
  return RepoDigests?.find((reference) => reference.startsWith(`${repository}@`))?.split("@")[1];
}
