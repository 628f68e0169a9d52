import { blobDownloadChannel } from "../../../model/image/node-protocol.ts";
import type { ComponentPort } from "../../api/backend.ts";
import type { ManagerFeature } from "../feature.ts";
import { assignments } from "./assignments.ts";
import { authorizeBlobDownload } from "./blob-channel.ts";
import { commands } from "./control/commands.ts";
import { ImageCacheCoordinator } from "./io/cache-coordinator.ts";
import { createImageController } from "./io/image-controller.ts";

const createCoordinator = (port: ComponentPort): ImageCacheCoordinator => new ImageCacheCoordinator(port);

export const managerFeature: ManagerFeature = {
  commands,
  createControllers: (port) => [createImageController(port)],
  channels: { [blobDownloadChannel]: authorizeBlobDownload },
  cacheImage: (leader, from, request, signal) => leader.getComponent(createCoordinator).handle(from, request, signal),
  assignments,
};
