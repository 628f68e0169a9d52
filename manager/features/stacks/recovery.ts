import type { View } from "../../../model/cluster/view.ts";
import type { StackRecovery } from "../../../model/stack/api.ts";
import { type Deploy, findPrevious, wasBlocked } from "./history.ts";
import { listKeptServices } from "./kept-services.ts";

/** Returns the rollback to advise for the latest revision, if that revision is paused or has failed. */
export function findRecovery(view: View, deploys: readonly Deploy[]): StackRecovery | undefined {
  const last = deploys.at(-1);
  const To = last && findPrevious(last, deploys)?.revision.number;
  if (last === undefined || To === undefined) return undefined;
  const { state, rollbackTo } = last.revision;
  if (state !== "paused" && state !== "failed") return undefined;
  if (rollbackTo === undefined || (rollbackTo !== To && !wasBlocked(last))) return { To, Keep: [] };
  return { To: rollbackTo, Keep: listKeptServices(view, last, deploys).map(({ Name }) => Name), IsRepeat: true };
}
