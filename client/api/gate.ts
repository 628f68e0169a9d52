import type { Loss } from "../../model/cluster/loss.ts";
import { everyLoss, joinLossNames } from "../../model/shared/loss-names.ts";

export interface GateUser {
  /** Returns the losses for which the leader has refused a write, and none for any other error. */
  readonly getLosses: (error: unknown) => readonly Loss[];
  /** Shows the losses, and throws unless the user accepts them. */
  readonly confirm: (losses: readonly Loss[]) => Promise<void>;
  /** The losses that the user has accepted so far. A command with several writes asks only once for each loss. */
  readonly accepted: Loss[] | "all";
}

/**
 * Repeats a refused write with the losses that the user has seen and accepted. If the cluster changes during the prompt,
 * the leader refuses the write again for each new loss.
 */
export async function sendThroughGate<Result>(
  write: (accept: string | undefined) => Promise<Result>,
  { getLosses, confirm, accepted }: GateUser,
): Promise<Result> {
  if (accepted === "all") return write(everyLoss);
  for (;;) {
    try {
      return await write(accepted.length === 0 ? undefined : joinLossNames(accepted));
    } catch (error) {
      const losses = getLosses(error);
      if (losses.length === 0) throw error;
      await confirm(losses);
      accepted.push(...losses);
    }
  }
}
