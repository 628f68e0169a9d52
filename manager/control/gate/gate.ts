import type { CommandEnvelope } from "../../../model/cluster/command.ts";
import { type LabelHolder, type Loss, LossError, listAcceptedNames } from "../../../model/cluster/loss.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { everyLoss, joinLossNames } from "../../../model/shared/loss-names.ts";

/* The one place that refuses a harmful write. A rollback never comes here: it keeps the things that `listLosses` names. */

export interface Acceptance {
  /** A command without an author comes from the managers themselves, and is never refused. */
  readonly command: Pick<CommandEnvelope, "by" | "accept">;
  readonly holder: LabelHolder;
  /** The labels of the objects that the request writes or removes. */
  readonly labels?: readonly Labels[];
}

/** Throws LossError unless every loss is accepted. Returns the warnings that report the accepted losses. */
export function passGate(losses: readonly Loss[], acceptance: Acceptance): readonly string[] {
  const unaccepted = listUnaccepted(losses, acceptance);
  if (unaccepted.length > 0) throw new LossError(unaccepted, acceptance.holder, joinLossNames(losses));
  return losses.map(({ Message }) => Message);
}

export function listUnaccepted(losses: readonly Loss[], { command, labels = [] }: Acceptance): readonly Loss[] {
  const { by, accept = [] } = command;
  if (losses.length === 0 || by === undefined || accept.includes(everyLoss)) return [];
  const names = new Set([...accept, ...labels.flatMap(listAcceptedNames)]);
  return losses.filter(({ Name }) => !names.has(Name));
}
