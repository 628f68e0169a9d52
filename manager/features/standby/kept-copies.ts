import type { CommandResult } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { describeStorageInUse } from "../../../model/shared/standby-storage.ts";
import { getStandbyState } from "../../../model/volume/copy-state.ts";
import { type CompleteStandby, findService, isKeptForUser, listStandbyCopies } from "../../../model/volume/standby.ts";
import { done } from "../../control/check.ts";
import type { Context } from "../../control/context.ts";
import type { Draft } from "../../store/draft.ts";
import { applyStandbyEvent } from "../../volume/standby-transitions.ts";
import { mayBeLastCopy } from "./placement.ts";
import { findFailoverCopy, findSource, getNodeName, isSourceLost } from "./replica.ts";

/* Decides which standby copies a user may give up. */

/** Whether the copy is no longer refreshed, and a failover would not use it by default. */
export function isKeptCopy(view: View, standby: CompleteStandby): boolean {
  if (getStandbyState(standby) !== "retired") return false;
  const service = findService(view, standby);
  const source = service && findSource(view, service, standby.slot);
  if (service === undefined || source === undefined) return true;
  const isReplaced =
    (standby.from !== source.from || isKeptForUser(standby)) &&
    mayBeLastCopy(view, standby) &&
    !isSourceLost(view, source);
  return isReplaced || findFailoverCopy(view, service, source)?.id !== standby.id;
}

/** Discards a kept copy. The controller deletes its files as soon as its node is connected. */
export function removeStandbyCopy(draft: Draft, { id }: { readonly id: string }, { now }: Context): CommandResult {
  const standby = listStandbyCopies(draft).find((copy) => copy.id === id);
  if (standby === undefined) throw new SkeinError("NOT_FOUND", { kind: "standby copy", name: id });
  if (!isKeptCopy(draft, standby)) throw precondition(describeStorageInUse(id));
  applyStandbyEvent(draft, standby, { kind: "discard" }, now);
  return done;
}

export function rejectRemovalWithCopy(view: View, id: NodeId): void {
  if (view.node(id)?.status.state !== "down") return;
  const copies = listStandbyCopies(view).filter(({ to }) => to === id);
  const last = copies.find((standby) => mayBeLastCopy(view, standby));
  const copy = last ?? copies[0];
  if (copy === undefined) return;
  const cause = `it stores a standby copy of volume ${copy.volumes.join(", ")}${last ? ", and the original is unavailable" : ""}`;
  const fix = last
    ? "start the node or rejoin its host, and retry when the host has reported the copy"
    : 'wait until "skein volume ls" shows the copy on another node; --force loses no data, but no failover is possible until then';
  throw precondition(`node ${getNodeName(view, id)} can't be removed without --force: ${cause}; ${fix}`);
}
