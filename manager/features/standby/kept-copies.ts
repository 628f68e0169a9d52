import { omit } from "../../../base/collections.ts";
import { precondition, SkeinError } from "../../../base/error.ts";
import type { NodeId } from "../../../base/id.ts";
import { describeStorageInUse } from "../../../base/standby-storage.ts";
import type { CommandResult } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type CompleteStandby, findService, listStandbyCopies } from "../../../model/volume/standby.ts";
import { done } from "../../control/check.ts";
import type { Draft } from "../../store/draft.ts";
import { mayBeLastCopy } from "./placement.ts";
import { findFailoverCopy, findSource, getNodeName, isSourceLost } from "./replica.ts";

/* Decides which standby copies a user may give up. */

/** Whether the copy is no longer refreshed, and a failover would not use it by default. */
export function isKeptCopy(view: View, standby: CompleteStandby): boolean {
  if (standby.retiredAt === undefined || standby.isInstalling === true) return false;
  const service = findService(view, standby);
  const source = service && findSource(view, service, standby.slot);
  if (service === undefined || source === undefined) return true;
  const isReplaced = standby.from !== source.from && mayBeLastCopy(view, standby) && !isSourceLost(view, source);
  return isReplaced || findFailoverCopy(view, service, source)?.id !== standby.id;
}

/** Discards a kept copy. The controller deletes its files as soon as its node is connected. */
export function removeStandbyCopy(draft: Draft, { id }: { readonly id: string }): CommandResult {
  const standby = listStandbyCopies(draft).find((copy) => copy.id === id);
  if (standby === undefined) throw new SkeinError("NOT_FOUND", { kind: "standby copy", name: id });
  if (!isKeptCopy(draft, standby)) throw precondition(describeStorageInUse(id));
  draft.put("standby", omit(standby, ["capturedAt"]));
  return done;
}

/** A copy whose source is available does not block the removal, because the next refresh replaces it. */
export function rejectRemovalWithCopy(view: View, id: NodeId): void {
  if (view.node(id)?.status.state !== "down") return;
  const copy = listStandbyCopies(view).find((standby) => standby.to === id && mayBeLastCopy(view, standby));
  if (copy === undefined) return;
  const cause = `it stores a standby copy of volume ${copy.volumes.join(", ")}, and the original is unavailable`;
  const fix = "start the node or rejoin its host, and retry when the host has reported the copy";
  throw precondition(`node ${getNodeName(view, id)} can't be removed without --force: ${cause}; ${fix}`);
}
