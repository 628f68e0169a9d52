import type { Instant } from "../../../../base/clock.ts";
import type { Caller } from "../../../../model/cluster/access.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../../../model/cluster/volume.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { describeConflict, findBlocker } from "../../../../model/operation/overlap.ts";
import type { RevertRequest } from "../../../../model/parse/volume-revert.ts";
import { precondition, type SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { servesTasks } from "../../../../model/volume/copy-state.ts";
import { getRestoredVolume } from "../../../../model/volume/move-protocol.ts";
import { fromVolumeName, toVolumeName } from "../../../../model/volume/path-name.ts";
import { permissionError } from "../../../authz/rbac/errors.ts";
import { listReachableVolumes, requireOwnData } from "../../../authz/rbac/own-data.ts";
import type { ClusterViews } from "../../../authz/rbac/visible-view.ts";
import type { Context } from "../../../control/context.ts";
import type { Draft } from "../../../store/draft.ts";
import { createUserLookup, findMountingTasks, getAvailability, isDetached } from "../../../volume/copies.ts";
import { applyStandbyEvent } from "../../../volume/standby-transitions.ts";

/* Plans the return to the data that a restore, a move or a failover has kept in VOLUME.before-ID. */

export interface RevertVolume {
  readonly kind: "revertVolume";
  readonly name: string;
  readonly nodeId: NodeId;
}

export function createRevertError({ name }: RevertVolume, cause: string): SkeinError {
  return precondition(`failed to revert to volume ${name}: ${cause}`);
}

export function planRevert(view: View, command: RevertVolume): RevertRequest["swaps"] {
  return listKeptTogether(view, command).map(({ kept, name }) => {
    const problem = findRevertProblem(view, kept, name);
    if (problem !== undefined) throw createRevertError(command, problem);
    // A repeated request must choose the same name.
    return { name, from: kept.name, to: `${kept.name}r` };
  });
}

/** Returns all volumes that the same operation has kept, because their data belongs together. */
function listKeptTogether(
  view: View,
  command: RevertVolume,
): readonly { readonly kept: Volume; readonly name: string }[] {
  const original = getRestoredVolume(command.name);
  if (original === undefined)
    throw createRevertError(command, 'specify a volume named VOLUME.before-ID from "skein volume ls"');
  const suffix = command.name.slice(toVolumeName(original).length);
  return [...view.volumes()]
    .filter(({ name, nodeId }) => nodeId === command.nodeId && name.endsWith(suffix))
    .map((kept) => ({ kept, name: fromVolumeName(kept.name.slice(0, -suffix.length)) }));
}

/** A revert undoes a restore, so the caller must be allowed to restore the services that mount the volumes. */
export function authorizeRevert(command: RevertVolume, caller: Caller, { all, visible }: ClusterViews): void {
  const findUsers = createUserLookup(visible);
  for (const { kept, name } of listKeptTogether(all, command)) {
    const id = volumeId(kept.nodeId, name);
    const isHidden = [kept.id, id].some((each) => all.volume(each) !== undefined && visible.volume(each) === undefined);
    const users = findUsers({ ...kept, id, name });
    if (isHidden || users.length === 0)
      throw permissionError(
        caller,
        `permission to revert ${command.name}, which affects a volume outside the granted services`,
      );
    for (const service of users) requireOwnData(caller, service, listReachableVolumes(all, service), all);
  }
}

function findRevertProblem(view: View, kept: Volume, name: string): string | undefined {
  const { hostname, nodeId } = kept;
  if (getAvailability(view, kept) !== "available") return `node ${hostname} is not ready: retry when it is back`;
  const copy = view.volume(volumeId(nodeId, name));
  if (copy === undefined || !servesTasks(copy) || isDetached(view, copy))
    return `${hostname} does not have the current copy of volume ${name}: first move the service there, or select that node with "skein volume use"`;
  const [mounter] = createUserLookup(view)(kept);
  if (mounter !== undefined) return `service ${mounter.spec.Name} mounts volume ${kept.name}: remove that mount first`;
  return findUseProblem(view, copy);
}

/** Explains why the copy's files cannot be replaced now, without a switch. */
export function findUseProblem(view: View, copy: Volume): string | undefined {
  const findUsers = createUserLookup(view);
  for (const service of findUsers(copy)) {
    const blocker = findBlocker(view, service, { kind: "restore" });
    if (blocker !== undefined) return describeConflict(blocker);
  }
  // A service that is not stopped could start a task between the two renames.
  const running = findUsers(copy).filter(({ spec }) => !isStopped(spec) && (spec.Mode.Replicated?.Replicas ?? 0) > 0);
  const names = new Set([
    ...running.map(({ spec }) => spec.Name),
    ...findMountingTasks(view, copy).map((task) => task.serviceName),
  ]);
  return names.size === 0
    ? undefined
    : `volume ${copy.name} is in use: first run "skein service stop ${[...names].join(" ")}"`;
}

/** Records a revert that the node has completed. */
export function noteRevertedVolume(draft: Draft, { name, nodeId }: RevertVolume, { now }: Context): CommandResult {
  const original = getRestoredVolume(name) ?? name;
  outdateStandbyCopies(draft, { name: original, nodeId }, now);
  return { id: volumeId(nodeId, original), warnings: [] };
}

export function outdateStandbyCopies(
  draft: Draft,
  { name, nodeId }: Pick<Volume, "name" | "nodeId">,
  now: Instant,
): void {
  for (const standby of [...draft.standbys()])
    if (standby.from === nodeId && standby.volumes.includes(name))
      applyStandbyEvent(draft, standby, { kind: "restore" }, now);
}
