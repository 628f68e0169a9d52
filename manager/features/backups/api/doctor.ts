import { getErrorMessage } from "../../../../base/error.ts";
import type { Node } from "../../../../model/node/node.ts";
import { resticCheckQuery } from "../../../../model/parse/node-queries.ts";
import type { DoctorPort } from "../../../api/doctor/run.ts";

const timeoutMs = 15_000;

/** Checks that the node can run restic, if the cluster has a backup target. */
export async function checkRestic(node: Node, { manager, report, request }: DoctorPort): Promise<void> {
  if ([...manager.view().backupTargets()].length === 0) return;
  const problem = await request(node, resticCheckQuery, null, timeoutMs).then(
    () => undefined,
    (error: unknown) => ({ cause: "cannot run backups or restores", fix: getErrorMessage(error) }),
  );
  report.add("restic", [node], problem);
}
