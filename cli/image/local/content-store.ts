import type { ClientHttp2Session } from "node:http2";
import { buffer } from "node:stream/consumers";
import { getErrorMessage } from "../../../base/error.ts";
import { CliError } from "../../../client/error.ts";
import { openContentSession, readBlob } from "./content-client.ts";
import type { LocalDocker } from "./docker.ts";
import { type ExportedImage, PartialExportError, parseConfig } from "./exported-image.ts";
import type { FileRange, Spool } from "./spool.ts";

/* Exports an image from the containerd image store blob by blob, so that only the requested layers are read. */

/** An OCI index or manifest. */
interface OciDocument {
  readonly manifests?: readonly { readonly digest: string; readonly platform?: { readonly os?: string } }[];
  readonly config?: { readonly digest: string };
  readonly layers?: readonly { readonly digest: string }[] | null;
}

export async function exportFromContentStore(
  docker: LocalDocker,
  imageId: string,
  spool: Spool,
): Promise<ExportedImage> {
  const { config, layers } = await withSession(docker, (session) => readImage(session, imageId));
  return {
    configs: [config],
    async readLayers(diffIds) {
      const ranges = new Map<string, FileRange>();
      const needed = diffIds.filter((diffId) => config.diffIds.includes(diffId));
      if (needed.length === 0) return ranges;
      await withSession(docker, async (session) => {
        for (const diffId of needed) {
          const blob = readBlob(session, layers[config.diffIds.indexOf(diffId)]?.digest ?? "");
          ranges.set(diffId, await spoolBlob(blob, spool));
        }
      });
      return ranges;
    },
  };
}

async function readImage(session: ClientHttp2Session, digest: string) {
  const read = (blob: string): Promise<Buffer> => buffer(readBlob(session, blob));
  // The cast follows the OCI image specification.
  const readDocument = async (blob: string) => JSON.parse((await read(blob)).toString()) as OciDocument;
  const top = await readDocument(digest);
  // The platform of an attestation is unknown.
  const [variant, ...others] = top.manifests?.filter(({ platform }) => platform?.os !== "unknown") ?? [];
  const { config, layers } = variant === undefined ? top : await readDocument(variant.digest);
  // Only `docker save` shows which of several platforms Docker has downloaded completely.
  if (config === undefined || others.length > 0) throw new Error("the image does not have exactly one platform");
  return { config: parseConfig(await read(config.digest)), layers: layers ?? [] };
}

async function spoolBlob(blob: AsyncIterable<Uint8Array>, spool: Spool): Promise<FileRange> {
  const file = await spool.createFile();
  let size = 0;
  for await (const chunk of blob) {
    await file.writeFile(chunk).catch((error: unknown) => Promise.reject(spool.toWriteError(error)));
    size += chunk.length;
  }
  return { file, start: 0, size };
}

async function withSession<Result>(
  docker: LocalDocker,
  use: (session: ClientHttp2Session) => Promise<Result>,
): Promise<Result> {
  const connection = docker.dial();
  let session: ClientHttp2Session | undefined;
  try {
    session = await openContentSession(connection);
    return await use(session);
  } catch (error) {
    throw error instanceof CliError ? error : new PartialExportError(getErrorMessage(error));
  } finally {
    session?.destroy();
    connection.destroy();
  }
}
