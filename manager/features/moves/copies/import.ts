import type { CommandEnvelope, CommandResult } from "../../../../model/cluster/command.ts";
import { toLossName } from "../../../../model/cluster/loss.ts";
import type { View } from "../../../../model/cluster/view.ts";
import { type Volume, volumeId } from "../../../../model/cluster/volume.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { precondition, type SkeinError } from "../../../../model/shared/error.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import { describeReservedCopy } from "../../../../model/shared/reserved-volume.ts";
import { attractsTasks, getReservation, isDeletedCopy, servesTasks } from "../../../../model/volume/copy-state.ts";
import { isHostPath } from "../../../../model/volume/data-mount.ts";
import { getDecisionTime } from "../../../../model/volume/mark.ts";
import { requireRow } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import { passGate } from "../../../control/gate/gate.ts";
import { createCopy } from "../../../operations/volume-switch.ts";
import type { Draft } from "../../../store/draft.ts";
import { applyCopyEvent } from "../../../volume/transitions.ts";
import { findUseProblem, outdateStandbyCopies } from "./revert.ts";

/* The leader's part of `skein volume import`. Like a revert, an import needs stopped services, and has no switch. */

export interface ImportTarget {
  readonly name: string;
  readonly nodeId: NodeId;
}

export function createImportError(name: string, cause: string): SkeinError {
  return precondition(`failed to import into volume ${name}: ${cause}`);
}

/** Returns the accepted loss as a warning, if the volume has data. */
export function checkImport(draft: Draft, command: ImportTarget & CommandEnvelope, { now }: Context): CommandResult {
  const { name, nodeId } = command;
  const node = requireRow(draft, "node", nodeId);
  const existing = draft.volume(volumeId(nodeId, name));
  const copy = existing ?? createCopy(draft, node, name, now);
  const problem =
    node.status.state === "ready"
      ? (findCopyProblem(draft, copy, existing !== undefined) ?? findUseProblem(draft, copy))
      : `node ${copy.hostname} is not ready: retry when it is back`;
  if (problem !== undefined) throw createImportError(name, problem);
  const Message = `the import replaces the files of volume ${name} on ${copy.hostname}, and keeps them only in a new volume ${name}.before-ID`;
  const hasFiles = copy.content !== "empty" && !isDeletedCopy(copy);
  const losses = hasFiles ? [{ Kind: "data", Name: toLossName("data", name), Message } as const] : [];
  return { warnings: passGate(losses, { command, holder: "none" }) };
}

function findCopyProblem(view: View, copy: Volume, exists: boolean): string | undefined {
  const { name, hostname } = copy;
  if (getReservation(copy) !== undefined) return describeReservedCopy(name, hostname);
  if (copy.content === "remote") return "a volume plugin or a file server stores its data";
  if (!exists && isHostPath(name)) return `no service stores data in this path on ${hostname}: specify a volume's name`;
  if (exists && servesTasks(copy)) return undefined;
  // A second current copy would leave it open which data the service gets.
  const other = [...view.volumesNamed(name)].find((each) => each.id !== copy.id && attractsTasks(each));
  if (other === undefined) return undefined;
  return `its current copy is on ${other.hostname}: import with --node ${other.hostname}, or first run "skein volume use ${name} --node ${hostname} --empty"`;
}

/** Returns the stack to which the name belongs, if that stack is deployed. */
export function findVolumeStack(view: View, { name, nodeId }: ImportTarget): string | undefined {
  const stacks = [...view.services()].flatMap(({ spec }) => spec.Labels[stackLabel] ?? []);
  return view.volume(volumeId(nodeId, name))?.stack ?? stacks.find((stack) => name.startsWith(`${stack}_`));
}

/** Selects the copy that the node has filled, so that the next task runs there even before the node's report arrives. */
export function recordImport(draft: Draft, { name, nodeId }: ImportTarget, { now }: Context): CommandResult {
  const fresh = createCopy(draft, requireRow(draft, "node", nodeId), name, now);
  const copy = draft.volume(fresh.id) ?? fresh;
  const problem = findCopyProblem(draft, copy, copy !== fresh);
  if (problem !== undefined)
    throw precondition(`the files were imported on ${copy.hostname}, but volume ${name} has changed since: ${problem}`);
  const decidedAt = getDecisionTime([...draft.volumesNamed(name)], now);
  applyCopyEvent(draft, copy, { kind: "install", fresh, replaced: [], decidedAt });
  outdateStandbyCopies(draft, { name, nodeId }, now);
  return { id: fresh.id, warnings: [] };
}
