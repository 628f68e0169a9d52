import type { RollbackPlan } from "../../../../model/api/rollback-plan.ts";
import { stateFormat } from "../../../../model/cluster/cluster.ts";
import { getHostname } from "../../../../model/node/description.ts";
import { hasOlderVersion } from "../../../../model/node/version.ts";
import { precondition } from "../../../../model/shared/error.ts";
import { type ApiResponse, json } from "../../../api/call.ts";
import { formatRfc3339 } from "../../../api/convert/meta.ts";
import type { LocalContext } from "../../../api/local-route.ts";
import { listRollbackLosses, listRollbackObstacles } from "../rollback.ts";

/** Needs no leader, because a rollback may be the way out of a failed upgrade. */
export async function getRollbackPlan({ node }: LocalContext): Promise<ApiResponse> {
  const kept = await node.readKeptState?.();
  const current = node.appliedRows();
  if (kept?.view.cluster() === undefined || current?.cluster() === undefined)
    throw precondition("this node has no cluster state from before an upgrade");
  return json(200, {
    KeptAt: formatRfc3339(Math.floor(kept.writtenAt)),
    Term: kept.lastEntry.term,
    Index: kept.lastEntry.index,
    CurrentIndex: node.state().lastLogEntry?.index ?? 0,
    IsMigrated: current.cluster()?.format === stateFormat,
    Voters: [...kept.view.nodes()].filter(({ manager }) => manager !== undefined && manager.isNonVoter !== true).length,
    UpgradedManagers: [...current.nodes()]
      .filter(({ manager, description }) => manager !== undefined && !hasOlderVersion(description))
      .map((manager) => ({ ID: manager.id, Hostname: getHostname(manager) })),
    Losses: listRollbackLosses(kept.view, current),
    Obstacles: listRollbackObstacles(kept.view, current),
  } satisfies RollbackPlan);
}
