import { isUnfinished } from "../../../model/backup/run.ts";
import { getScratchTask } from "../../../model/backup/scratch-task.ts";
import { listImageSourceNodes } from "../../../model/image/copies.ts";
import { findTaskImage } from "../../../model/image/lookup.ts";
import type { GetBlobRequest } from "../../../model/image/node-protocol.ts";
import type { ChannelAuthorizer } from "../../../model/node/channel.ts";
import { isTerminal } from "../../../model/task/task.ts";
import { listIncomingTasks } from "./incoming-tasks.ts";

/**
 * Authorizes a blob download. A node may fetch a blob only if it must store the image, or if it needs the image for a
 * task, a volume move, a standby copy or a restore.
 */
export const authorizeBlobDownload: ChannelAuthorizer = (view, { from, to, body }) => {
  const request: Partial<Record<keyof GetBlobRequest, unknown>> = typeof body === "object" && body !== null ? body : {};
  const image = typeof request.image === "string" ? view.image(request.image) : undefined;
  if (image === undefined || !image.blobs.some(({ digest }) => digest === request.digest)) return false;
  if (!listImageSourceNodes(image).includes(to)) return false;
  return (
    image.targets.includes(from) ||
    [...view.tasksOfNode(from)].some((task) => findTaskImage(view, task) === image && !isTerminal(task)) ||
    listIncomingTasks(view, from).some((task) => findTaskImage(view, task) === image) ||
    [...view.backupRuns()]
      .flatMap((run) => (run.nodeId === from && isUnfinished(run) ? (getScratchTask(view, run) ?? []) : []))
      .some((task) => findTaskImage(view, task) === image)
  );
};
