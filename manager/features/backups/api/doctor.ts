import { getErrorMessage } from "../../../../base/error.ts";
import type { BackupTarget } from "../../../../model/backup/target.ts";
import type { Node } from "../../../../model/node/node.ts";
import { resticCheckQuery } from "../../../../model/parse/node-queries.ts";
import type { Problem } from "../../../api/doctor/report.ts";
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

/** Warns unless the cluster has a default target, which receives the backups of services without backup settings. */
export async function checkDefaultTarget(
  nodes: readonly Node[],
  { manager, report }: Pick<DoctorPort, "manager" | "report">,
): Promise<void> {
  report.addForCluster("backups", nodes, findTargetProblem([...manager.view().backupTargets()]));
}

function findTargetProblem(targets: readonly BackupTarget[]): Problem | undefined {
  const [first] = targets;
  if (first === undefined)
    return {
      cause: "the cluster has no backup target",
      fix: "add storage outside the cluster with `skein backup target add NAME URL`",
      isWarning: true,
    };
  if (targets.some(({ isDefault }) => isDefault === true)) return undefined;
  return {
    cause: "no backup target is the default, so a service that names no target has no backups",
    fix: `run \`skein backup target update --default ${first.id}\``,
    isWarning: true,
  };
}
