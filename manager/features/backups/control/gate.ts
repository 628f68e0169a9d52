import type { BackupCommand } from "../../../../model/backup/command.ts";
import type { CommandEnvelope, CommandResult } from "../../../../model/cluster/command.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import { requireRow } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import { passGate } from "../../../control/gate/gate.ts";
import { listRestoreLosses } from "../../../control/gate/removals.ts";
import type { Draft } from "../../../store/draft.ts";
import { restoreService } from "./requests.ts";

/** A preview's data is disposable. A recovery does not come here, because its node has failed with the data. */
export function restoreThroughGate(
  draft: Draft,
  command: BackupCommand & CommandEnvelope & { kind: "restoreService" },
  context: Context,
): CommandResult {
  const result = restoreService(draft, command, context);
  const { Name, Labels } = requireRow(draft, "service", command.id).spec;
  if (command.isDryRun === true || findPreview(draft, Labels) !== undefined) return result;
  const queued = draft.changes().flatMap((change) => (change.table === "backupRun" && change.row) || []);
  const volumes = queued.flatMap((run) => (run.kind === "restore" ? run.volumes : []));
  const Message = `service ${Name} switches from its current data to the backup, which lacks all later writes`;
  const keepsCopy = queued.some((run) => run.previousBackupId !== undefined);
  const losses = listRestoreLosses(Name, volumes).map((loss) => (keepsCopy ? { ...loss, Message } : loss));
  passGate(losses, { command, holder: "none" });
  return result;
}
