import type { Context } from "../../command.ts";
import { readArchive } from "./archive.ts";
import type { LocalDocker, LocalImage } from "./docker.ts";
import type { ExportedImage } from "./exported-image.ts";
import { exportThroughLoopback, findLoopbackEngine, LoopbackError } from "./loopback-export.ts";
import type { Spool } from "./spool.ts";

/** Reads an image from the local Docker into temporary files, in the cheapest way that the engine supports. */
export async function exportImage(
  context: Context,
  { Id: imageId }: LocalImage,
  { docker, spool }: { readonly docker: LocalDocker; readonly spool: Spool },
): Promise<ExportedImage> {
  const engine = await findLoopbackEngine(context, docker.host);
  try {
    if (engine !== undefined) return await exportThroughLoopback({ engine, imageId, spool, signal: context.signal });
  } catch (error) {
    if (!(error instanceof LoopbackError)) throw error;
  }
  const file = await spool.createFile();
  await docker.save(imageId, file.fd);
  return readArchive(file, imageId);
}
