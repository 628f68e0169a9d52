import { backupLabel } from "../../../model/backup/policy.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { BackupLoop } from "./backup-loop.ts";
import type { BackupPort } from "./port.ts";

interface BackupLoopOptions extends BackupPort {
  /** Registers a commit listener. Returns a function that removes the listener. */
  readonly onCommit: (listener: (changes: readonly { readonly change: Change }[]) => void) => () => void;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Runs the backup loop until the signal aborts. The loop's module is imported only once the cluster has a backup
 * target.
 */
export function startBackupLoop(options: BackupLoopOptions): void {
  const { view, signal, onCommit, onFatal } = options;
  if (signal.aborted) return;
  let loop: Promise<BackupLoop> | undefined;
  const wake = (): void => {
    loop ??= import("./backup-loop.ts").then((module) => new module.BackupLoop(options));
    loop.then((loaded) => loaded.wake()).catch(onFatal);
  };
  const isRelevant = ({ change: { table, id, row } }: { readonly change: Change }): boolean => {
    if (table === "backupTarget") return true;
    if (loop === undefined) return false;
    if (table === "backupRun" || table === "cluster") return true;
    if (table === "service") return row?.spec.Labels[backupLabel.to] !== undefined || !!view().backupSchedule(id);
    return false;
  };
  const stopListening = onCommit((changes) => {
    // While a backup run is unfinished, wake up on every change, because the run may be waiting for any task, node or
    // volume.
    if (changes.some(isRelevant) || (loop !== undefined && view().has("backupRun", "state", "unfinished"))) wake();
  });
  signal.addEventListener("abort", stopListening, { once: true });
  if ([...view().backupTargets(), ...view().all("backupSchedule")].length > 0) wake();
}
