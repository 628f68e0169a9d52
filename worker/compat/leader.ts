// Compatibility: stored data up to 0.1.

import type { Assignments } from "../../model/task/assignment.ts";

/**
 * False if the assignments come from a version without the image store. They list no images, although the cluster may
 * still need the stored images. A node must therefore not delete blobs while this function returns false.
 */
export function leaderHasImageStore(assignments: Assignments): boolean {
  const self = assignments.get("self");
  return self?.kind === "self" && self.hasImageStore === true;
}
