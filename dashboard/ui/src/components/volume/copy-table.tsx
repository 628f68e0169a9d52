import type { ReactNode } from "react";
import { Link } from "wouter";
import { isCurrentCopy } from "../../../../../client/volume.ts";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import { formatTimeSpan } from "../format.ts";
import { Table } from "../table.tsx";
import { ActionMenu } from "../ui/action-menu.tsx";
import { CopyActions } from "./copy-actions.tsx";
import { HostLink, Timestamp } from "./shared.tsx";
import { KeptCopyActions, StandbyState, type StandbyVolume } from "./standby-copies.tsx";
import { CopyState, VolumeSize } from "./volume-table.tsx";
import { getCopyKey } from "./volumes.ts";

interface CopyTableProps {
  readonly copies: readonly VolumeCopy[];
  readonly standbys: readonly StandbyVolume[];
  readonly isMeasuring: boolean;
}

/** Lists each node's copy of one volume, and then its standby copies. */
export function CopyTable({ copies, standbys, isMeasuring }: CopyTableProps): ReactNode {
  const renderCopy = (copy: VolumeCopy): ReactNode => (
    <tr key={getCopyKey(copy)}>
      <th scope="row">
        <HostLink id={copy.NodeID} hostname={copy.Hostname} />
      </th>
      <td>
        <CopyState copy={copy} />
        {!isCurrentCopy(copy) && copy.State !== "reserved" && copy.AgeSeconds !== undefined && (
          <span className="cell-note">unused for {formatTimeSpan(copy.AgeSeconds * 1_000)}</span>
        )}
        {copy.ExpiresAt !== undefined && (
          <span className="cell-note">
            will be deleted <Timestamp at={copy.ExpiresAt} />
          </span>
        )}
      </td>
      <td>
        <VolumeSize bytes={copy.Size} isMeasuring={isMeasuring} />
      </td>
      <td>
        <Mounts copy={copy} />
      </td>
      <td className="actions">
        <ActionMenu label={`Actions for the copy on ${copy.Hostname}`}>
          <CopyActions copy={copy} copies={copies} />
        </ActionMenu>
      </td>
    </tr>
  );
  const renderStandby = (copy: StandbyVolume): ReactNode => (
    <tr key={`${copy.ID} ${copy.NodeID}`}>
      <th scope="row">
        <HostLink id={copy.NodeID} hostname={copy.Hostname} />
      </th>
      <td>
        <StandbyState copy={copy} />
      </td>
      <td />
      <td className="soft">no task</td>
      <td className="actions">
        {copy.Kind === "kept" && (
          <ActionMenu label={`Actions for the kept copy on ${copy.Hostname}`}>
            <KeptCopyActions copy={copy} />
          </ActionMenu>
        )}
      </td>
    </tr>
  );
  const columns = { Node: "2fr", Status: "2.5fr", Size: "7rem", "Mounted by": "4fr", Actions: "5rem" };
  return (
    <Table
      columns={columns}
      rows={[...copies, ...standbys]}
      renderRow={(copy) => ("Kind" in copy ? renderStandby(copy) : renderCopy(copy))}
      empty="No node has this volume."
    />
  );
}

function Mounts({ copy: { Tasks, Containers = [] } }: { readonly copy: VolumeCopy }): ReactNode {
  if (Tasks.length === 0)
    return (
      <span className="soft">
        {Containers.length === 0 ? "no task" : `no task (containers: ${Containers.join(", ")})`}
      </span>
    );
  return (
    <span className="link-list">
      {Tasks.map(({ ID, Name }) => (
        <Link key={ID} href={`/tasks/${ID}`}>
          {Name.replace(`.${ID}`, "")}
        </Link>
      ))}
    </span>
  );
}
