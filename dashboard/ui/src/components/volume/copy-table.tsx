import { Ban, Check } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { isCurrentCopy } from "../../../../../client/volume.ts";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import { sendChange } from "../../data/refresh.ts";
import { Action } from "../action.tsx";
import { Table } from "../table.tsx";
import { ActionMenu } from "../ui/action-menu.tsx";
import { formatCommand, HostLink, Timestamp } from "./shared.tsx";
import { CopyState, VolumeSize } from "./volume-table.tsx";
import { getCopyKey, needsChoice, volumesPath } from "./volumes.ts";

/** Lists each node's copy of one volume. */
export function CopyTable({
  copies,
  isMeasuring,
}: {
  readonly copies: readonly VolumeCopy[];
  readonly isMeasuring: boolean;
}): ReactNode {
  const renderRow = (copy: VolumeCopy): ReactNode => (
    <tr key={getCopyKey(copy)}>
      <th scope="row">
        <HostLink id={copy.NodeID} hostname={copy.Hostname} />
      </th>
      <td>
        <CopyState copy={copy} />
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
          <CopyActions copy={copy} others={copies.filter((other) => other !== copy && isCurrentCopy(other))} />
        </ActionMenu>
      </td>
    </tr>
  );
  const columns = { Node: "2fr", Status: "2.5fr", Size: "7rem", "Mounted by": "4fr", Actions: "5rem" };
  return <Table columns={columns} rows={copies} renderRow={renderRow} empty="No node has this volume." />;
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

/** `others` are the volume's other current copies. */
function CopyActions({
  copy,
  others,
}: {
  readonly copy: VolumeCopy;
  readonly others: readonly VolumeCopy[];
}): ReactNode {
  const { Name, NodeID, Hostname, Availability, Content } = copy;
  if (copy.State === "reserved" || Content === "remote") return undefined;
  const path = `${volumesPath}/${encodeURIComponent(Name)}`;
  // Use the ID for an unavailable node, because its hostname may now belong to another node.
  const node = Availability === "available" ? Hostname : NodeID;
  const isEmpty = Content !== "data";
  const abandonedDataNote =
    others.length === 0 ? "" : ` The data on ${others.map((other) => other.Hostname).join(", ")} is abandoned.`;
  const isInUse = copy.Tasks.length > 0 && Availability === "available";
  return (
    <>
      {Availability === "available" && (others.length > 0 || !isCurrentCopy(copy) || needsChoice(copy)) && (
        <Action
          requiresAdmin
          variant="danger"
          label="Use this copy"
          icon={Check}
          description={`New tasks mount the ${isEmpty ? "empty " : ""}copy of ${Name} on ${Hostname}.${abandonedDataNote} The service loses any changes that are not in this copy. No files are deleted.`}
          command={formatCommand("volume use", Name, "--node", node, isEmpty && "--empty")}
          run={(signal) => sendChange(`${path}/use?node=${NodeID}&empty=${isEmpty}`, { signal })}
        />
      )}
      {isCurrentCopy(copy) && !isInUse && (
        <Action
          requiresAdmin
          variant="danger"
          label="Abandon this copy"
          icon={Ban}
          description={`The scheduler ignores the data of ${Name} on ${Hostname} from now on. ${others.length === 0 ? "There is no other current copy, so the next task starts with an empty volume. " : ""}No files are deleted.`}
          command={formatCommand("volume forget", Name, "--node", node)}
          run={(signal) => sendChange(`${path}/forget?node=${NodeID}`, { signal })}
        />
      )}
    </>
  );
}
