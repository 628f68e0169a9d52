import type { Instant } from "../../base/clock.ts";
import type { VolumeIdentity } from "../cluster/volume.ts";
import { NodeQuery } from "../node/query.ts";
import type { NodeId } from "../shared/id.ts";
import { parseStrings } from "./move-message.ts";

export interface RemovalRequest extends VolumeIdentity {
  /** The time of the last decision about the copy. A later mark on the node shows that the request is obsolete. */
  readonly decidedAt: Instant;
  readonly isDryRun: boolean;
  /** Also removes stopped containers that are not tasks, and running tasks from before the host joined as `nodeId`. */
  readonly force: boolean;
  readonly nodeId: NodeId;
}

/** Deletes a volume together with its exited task containers. Returns the obstacles, if the node has kept the volume. */
export const volumeRemovalQuery = new NodeQuery<RemovalRequest, readonly string[]>("volume-remove", parseStrings);
