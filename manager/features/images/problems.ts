import type { Problem } from "../../../model/api/live.ts";
import type { View } from "../../../model/cluster/view.ts";
import { isImageStoreAvailable } from "../../../model/image/copies.ts";
import { isCacheOnlyImage, type StoredImage } from "../../../model/image/image.ts";
import { getHostname } from "../../../model/node/description.ts";
import { listImageReferences } from "./references.ts";

/**
 * Reports the pushed images that no available node stores. Running tasks hide the loss until a task has to start on
 * another node. Images that only a service's history refers to are not reported, because users rarely can push them again.
 */
export function findImageProblems(view: View): readonly Problem[] {
  const lostImages = [...view.images()].filter((image) => !isCacheOnlyImage(image) && !hasAvailableCopy(view, image));
  if (lostImages.length === 0) return [];
  const references = listImageReferences(view);
  return lostImages.flatMap(({ id, owners, holders, meta }) => {
    const [tag] = owners.flatMap(({ tags }) => tags);
    if (tag === undefined && references.get(id)?.some(({ isCurrent }) => isCurrent) !== true) return [];
    const nodes = holders.flatMap((holder) => view.node(holder) ?? []);
    const [state, fix] =
      nodes.length === 0
        ? ["its last copy is lost", "push or deploy the image again"]
        : [
            `it is stored only on ${nodes.map(getHostname).sort().join(", ")}`,
            "bring a node back, or push or deploy the image again",
          ];
    return {
      id: `image-lost/${id}`,
      level: "error",
      about: { kind: "swarm", id: "", name: "images" },
      title: `No available node has a copy of image ${tag ?? id}`,
      cause: `${state}, so its tasks cannot start on other nodes; ${fix}`,
      since: Math.max(0, ...nodes.map(({ status }) => status.downSince ?? 0)) || meta.updatedAt,
      command: "skein image ls",
    };
  });
}

/** During a push, only the seed nodes have the image's blobs. */
function hasAvailableCopy(view: View, { holders, seeds = [] }: StoredImage): boolean {
  return [...holders, ...seeds].some((id) => isImageStoreAvailable(view.node(id)));
}
