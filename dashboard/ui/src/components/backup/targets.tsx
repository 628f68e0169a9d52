import { Plus, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import type { RunSummary, TargetSummary } from "../../../../../model/backup/api.ts";
import { sendChange } from "../../data/refresh.ts";
import { Action } from "../action.tsx";
import { Badge } from "../common.tsx";
import { Table } from "../table.tsx";
import { ActionMenu } from "../ui/action-menu.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { formatCommand, ServiceLinks, Timestamp } from "../volume/shared.tsx";
import { BackUpClusterState } from "./run-actions.tsx";
import { backupsPath } from "./status.tsx";
import { TargetDialog, targetKinds } from "./target-dialog.tsx";

export function AddTarget(): ReactNode {
  return (
    <DialogButton
      requiresAdmin
      label="Add target"
      icon={Plus}
      className="primary"
      renderDialog={(onClose) => <TargetDialog onClose={onClose} />}
    />
  );
}

export function TargetTable({
  targets,
  runs,
}: {
  readonly targets: readonly TargetSummary[];
  readonly runs: readonly RunSummary[];
}): ReactNode {
  const findLastRun = ({ Name }: TargetSummary): RunSummary | undefined =>
    runs.find(({ Target, Kind, EndedAt }) => Target === Name && Kind === "backup" && EndedAt !== undefined);
  return (
    <Table
      columns={{ Name: "2fr", URL: "4fr", "Last backup": "12rem", "Used by": "2.5fr", Actions: "8rem" }}
      rows={targets}
      renderRow={(target) => <TargetRow key={target.Name} target={target} lastRun={findLastRun(target)} />}
      empty="No targets."
    />
  );
}

function TargetRow({
  target,
  lastRun,
}: {
  readonly target: TargetSummary;
  readonly lastRun: RunSummary | undefined;
}): ReactNode {
  const { Name, Kind, URL, Services, ClusterSchedule } = target;
  return (
    <tr>
      <th scope="row">
        {Name}
        <span className="cell-note">
          {targetKinds[Kind].label}
          {target.Default && " · default"}
        </span>
      </th>
      <td>
        <code>{URL}</code>
      </td>
      <td>
        {lastRun?.EndedAt === undefined ? (
          <span className="soft">no recent run</span>
        ) : (
          <span className="link-list">
            <Badge tone={lastRun.State === "failed" ? "bad" : "good"}>{lastRun.State}</Badge>
            <Timestamp at={lastRun.EndedAt} />
          </span>
        )}
      </td>
      <td>
        {(Services.length > 0 || ClusterSchedule === undefined) && <ServiceLinks names={Services} />}
        {ClusterSchedule !== undefined && <div>Cluster state</div>}
      </td>
      <td className="actions">
        <DialogButton
          requiresAdmin
          label="Edit"
          renderDialog={(onClose) => <TargetDialog target={target} onClose={onClose} />}
        />
        <ActionMenu label={`Actions for ${Name}`}>
          <BackUpClusterState target={Name} />
          <Action
            requiresAdmin
            isIrreversible
            label="Remove"
            title={`Remove ${Name}`}
            icon={Trash2}
            description="Removes the target, its credentials and its encryption key from the cluster. The backups are not deleted, but you need your own copy of the key to restore them."
            command={formatCommand("backup target rm", Name)}
            isSubmitDisabled={Services.length > 0}
            run={(signal) =>
              sendChange(`${backupsPath}/targets/${encodeURIComponent(Name)}`, { method: "DELETE", signal })
            }
          >
            {Services.length > 0 && (
              <p className="error warning">
                The target is in use. First change the backup settings of {Services.join(", ")}.
              </p>
            )}
          </Action>
        </ActionMenu>
      </td>
    </tr>
  );
}
