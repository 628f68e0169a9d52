import { NodeQuery } from "../node/query.ts";
import { parseStrings } from "./move-message.ts";

export interface RevertRequest {
  /** For each volume `name`, its files go to the new volume `to`, and the files of the volume `from` take their place. */
  readonly swaps: readonly { readonly name: string; readonly from: string; readonly to: string }[];
  readonly isDryRun: boolean;
}

/** Returns the obstacles, if the node has changed nothing. Repeating the request completes an interrupted request. */
export const volumeRevertQuery = new NodeQuery<RevertRequest, readonly string[]>("volume-revert", parseStrings);
