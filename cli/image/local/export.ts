import type { Context } from "../../command.ts";
import { readArchive } from "./archive.ts";
import type { LocalDocker, LocalImage } from "./docker.ts";
import type { ExportedImage } from "./exported-image.ts";
import { exportThroughLoopback, findLoopbackEngine, LoopbackError } from "./loopback-export.ts";
import type { Spool } from "./spool.ts";

/**
 * Exports an image from the local Docker Engine to temporary files, using the fastest method that the engine supports.
 */
export async function exportImage(
  context: Context,
  { Id: imageId }: LocalImage,
  { docker, spool }: { readonly docker: LocalDocker; readonly spool: Spool },
): Promise<ExportedImage> {
  const save = async (): Promise<ExportedImage> => {
    const file = await spool.createFile();
    await docker.save(imageId, file.fd);
    return readArchive(file, imageId);
  };
  const fallBackToSave = (error: unknown) => (error instanceof LoopbackError ? save() : Promise.reject(error));
  const engine = await findLoopbackEngine(context, docker.host);
  if (engine === undefined) return save();
  const exportedImage = await exportThroughLoopback({ engine, imageId, spool, signal: context.signal }).catch(
    fallBackToSave,
  );
  return {
    configs: exportedImage.configs,
    readLayers: (diffIds) =>
      exportedImage.readLayers(diffIds).catch(async (error) => (await fallBackToSave(error)).readLayers(diffIds)),
  };
}
