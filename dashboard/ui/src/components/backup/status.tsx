import type { ReactNode } from "react";
import type { BackupCondition, BackupStatus } from "../../../../../model/backup/api.ts";
import { Badge, type Tone } from "../common.tsx";
import { Timestamp } from "../volume/shared.tsx";

export const backupsPath = "/skein/v1/backups";

const conditions: Readonly<Record<BackupCondition, readonly [Tone, string]>> = {
  misconfigured: ["bad", "misconfigured"],
  "backup-failed": ["bad", "failed"],
  overdue: ["bad", "overdue"],
  "verify-failed": ["bad", "verify failed"],
  incomplete: ["bad", "incomplete"],
  "wrong-repository": ["bad", "check the target"],
  delayed: ["bad", "delayed"],
  "prune-failed": ["busy", "prune failed"],
  local: ["busy", "on local disk"],
};

function getBackupState(status: BackupStatus): readonly [Tone, string] {
  const { Condition: condition, Suspended, LastGoodAt } = status;
  if (condition !== undefined) return conditions[condition];
  if (Suspended) return ["busy", "suspended"];
  return LastGoodAt === undefined ? ["busy", "no backup yet"] : ["good", "backed up"];
}

function BackupBadge({ status }: { readonly status: BackupStatus }): ReactNode {
  const [tone, label] = getBackupState(status);
  return <Badge tone={tone}>{label}</Badge>;
}

/** Shows the state of a volume's backups, and the age of the last good backup. */
export function LastBackup({ status }: { readonly status: BackupStatus | undefined }): ReactNode {
  if (status === undefined) return <span className="soft">not set up</span>;
  return (
    <span className="link-list">
      <BackupBadge status={status} />{" "}
      {status.LastGoodAt !== undefined && (
        <span>
          {status.Condition !== undefined && "last success "}
          <Timestamp at={status.LastGoodAt} />
        </span>
      )}
    </span>
  );
}
