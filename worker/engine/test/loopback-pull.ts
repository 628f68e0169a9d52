import { hash } from "node:crypto";
import { EngineError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import type { PullRequest } from "../engine.ts";

interface Descriptor {
  readonly digest: string;
  readonly platform?: { readonly architecture: string };
  readonly annotations?: Readonly<Record<string, string>>;
}

interface Manifest {
  readonly manifests?: readonly Descriptor[];
  readonly config?: Descriptor;
  readonly layers?: readonly Descriptor[];
}

/**
 * Pulls "127.0.0.1:PORT/NAME@DIGEST" over HTTP like a real engine. Requests only the layers that are missing from
 * `layers`, and verifies every digest. Adds the new layers to `layers`, and returns the image's ID.
 */
export async function pullFromLoopback(reference: string, request: PullRequest, layers: Set<string>): Promise<string> {
  const [, address, name, root = ""] = /^([^/]+)\/(.+)@(.+)$/.exec(reference) ?? [];
  const { username, password } = JSON.parse(Buffer.from(request.registryAuth ?? "e30=", "base64url").toString());
  const headers = { Authorization: `Basic ${btoa(`${username}:${password}`)}` };
  const get = async (kind: string, digest: string): Promise<Buffer> => {
    const response = await fetch(`http://${address}/v2/${name}/${kind}/${digest}`, { headers, signal: request.signal });
    const bytes = Buffer.from(await response.arrayBuffer());
    if (!response.ok) throw new Error(`status ${response.status}: ${bytes}`);
    if (`sha256:${hash("sha256", bytes)}` !== digest) throw new Error(`verification failed for digest ${digest}`);
    request.onProgress?.({ id: "", status: `Downloaded ${digest}`, current: 0, total: 0 });
    return bytes;
  };
  try {
    let manifest: Manifest = JSON.parse(`${await get("manifests", root)}`);
    if (manifest.manifests !== undefined) {
      const match = manifest.manifests.find(({ platform }) => platform?.architecture === "amd64");
      if (match === undefined) throw new Error("no matching manifest for linux/amd64 in the manifest list entries");
      // Docker Engine 29.1 and later also fetches the attestations of the selected manifest.
      for (const { digest, annotations } of manifest.manifests)
        if (annotations?.["vnd.docker.reference.digest"] === match.digest) await get("manifests", digest);
      manifest = JSON.parse(`${await get("manifests", match.digest)}`);
    }
    const id = manifest.config?.digest ?? "";
    await get("blobs", id);
    for (const { digest } of manifest.layers ?? []) {
      if (!layers.has(digest)) await get("blobs", digest);
      layers.add(digest);
    }
    return id;
  } catch (error) {
    throw new EngineError("refused", getErrorMessage(error), error);
  }
}
