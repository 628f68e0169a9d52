import type { Context } from "../../command.ts";
import { readArchive } from "./archive.ts";
import type { LocalDocker, LocalImage } from "./docker.ts";
import { type ExportedImage, PartialExportError } from "./exported-image.ts";
import { exportThroughLoopback, findEngineLink } from "./loopback-export.ts";
import type { Spool } from "./spool.ts";

/**
 * Exports an image from the local Docker Engine to temporary files, using the fastest method that the engine supports.
 */
export async function exportImage(
  context: Context,
  image: LocalImage,
  { docker, spool }: { readonly docker: LocalDocker; readonly spool: Spool },
): Promise<ExportedImage> {
  const imageId = image.Id;
  const save = async (): Promise<ExportedImage> => {
    const file = await spool.createFile();
    await docker.save(imageId, file.fd);
    return readArchive(file, imageId);
  };
  const fallBackToSave = (error: unknown) => (error instanceof PartialExportError ? save() : Promise.reject(error));
  const exportPartially = async (): Promise<ExportedImage> => {
    // Docker 28 added the descriptor. The classic store calls its driver "overlay2".
    if (image.Descriptor !== undefined || image.GraphDriver?.Name === "overlayfs")
      return (await import("./content-store.ts")).exportFromContentStore(docker, imageId, spool);
    const link = await findEngineLink(context, docker);
    return link === undefined ? save() : exportThroughLoopback({ link, imageId, spool, signal: context.signal });
  };
  const exportedImage = await exportPartially().catch(fallBackToSave);
  return {
    configs: exportedImage.configs,
    readLayers: (diffIds) =>
      exportedImage.readLayers(diffIds).catch(async (error) => (await fallBackToSave(error)).readLayers(diffIds)),
  };
}
