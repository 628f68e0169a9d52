import type { ReactNode } from "react";
import { Link } from "wouter";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import type { BackupStatus } from "../../../../../model/backup/api.ts";
import { compare } from "../../data/derive.ts";
import { getVolumePath } from "../../data/navigation.ts";
import { useRefreshingFetch } from "../../data/refresh.ts";
import { usePolling } from "../../data/use-polling.ts";
import { backupsPath, LastBackup } from "../backup/status.tsx";
import { Badge, LoadingOrError } from "../common.tsx";
import { formatBytes } from "../format.ts";
import { ProblemBadge } from "../problem/problems.tsx";
import { Table } from "../table.tsx";
import { HostLink, RequestErrors, ServiceLinks } from "./shared.tsx";
import { StandbyState, type StandbyVolume, useStandbyVolumes } from "./standby-copies.tsx";
import { findBackupStatus, getCopyKey, getCopyState, isCurrentCopy, volumesPath } from "./volumes.ts";

/** Measuring sizes takes the nodes up to eight seconds, so the sizes are requested separately and rarely. */
export const sizeIntervalMs = 120_000;
const columns = {
  Volume: "3fr",
  Status: "10rem",
  Node: "1.5fr",
  Size: "6rem",
  Services: "2fr",
  "Last backup": "14rem",
};

/** Lists the volume copies that match the filter. */
export function VolumeTable({
  filter,
  empty,
}: {
  readonly filter: (copy: VolumeCopy) => boolean;
  readonly empty: ReactNode;
}): ReactNode {
  const copies = useRefreshingFetch(volumesPath);
  const statuses = useRefreshingFetch(backupsPath);
  const standbys = useStandbyVolumes();
  if (copies.data === undefined) return <LoadingOrError error={copies.error} />;
  return (
    <>
      <RequestErrors errors={[copies.error, statuses.error, standbys.error]} />
      <VolumeTableWithSizes
        copies={copies.data}
        standbys={standbys.data ?? []}
        statuses={statuses.data}
        filter={filter}
        empty={empty}
      />
    </>
  );
}

interface VolumeTableWithSizesProps {
  readonly copies: readonly VolumeCopy[];
  readonly standbys: readonly StandbyVolume[];
  readonly statuses: readonly BackupStatus[] | undefined;
  readonly filter: (copy: VolumeCopy) => boolean;
  readonly empty: ReactNode;
}

function VolumeTableWithSizes({ copies, standbys, statuses, filter, empty }: VolumeTableWithSizesProps): ReactNode {
  const copiesWithSizes = usePolling(`${volumesPath}?size=true`, `${copies.length}`, sizeIntervalMs);
  const sizes = new Map(copiesWithSizes.data?.map((copy) => [getCopyKey(copy), copy.Size]));
  const isMeasuring = copiesWithSizes.data === undefined && copiesWithSizes.error === "";
  const renderCopy = (copy: VolumeCopy): ReactNode => (
    <tr key={getCopyKey(copy)}>
      <th scope="row">
        <Link href={getVolumePath(copy.Name)}>{copy.Name}</Link>
      </th>
      <td>
        <CopyState copy={copy} /> {isCurrentCopy(copy) && <ProblemBadge about={{ volume: copy.Name }} />}
      </td>
      <td>
        <HostLink id={copy.NodeID} hostname={copy.Hostname} />
      </td>
      <td>
        <VolumeSize bytes={sizes.get(getCopyKey(copy))} isMeasuring={isMeasuring} />
      </td>
      <td>
        <ServiceLinks names={copy.Services} />
      </td>
      <td>
        {statuses !== undefined && isCurrentCopy(copy) && copy.Services.length > 0 && (
          <LastBackup status={findBackupStatus(copy, statuses)} />
        )}
      </td>
    </tr>
  );
  const renderStandby = (copy: StandbyVolume): ReactNode => (
    <tr key={`${copy.ID} ${copy.NodeID} ${copy.Name}`}>
      <th scope="row">
        <Link href={getVolumePath(copy.Name)}>{copy.Name}</Link>
      </th>
      <td>
        <StandbyState copy={copy} />
      </td>
      <td>
        <HostLink id={copy.NodeID} hostname={copy.Hostname} />
      </td>
      <td />
      <td>{copy.ServiceName !== undefined && <ServiceLinks names={[copy.ServiceName]} />}</td>
      <td />
    </tr>
  );
  const listed = copies.filter(filter).sort(compareCopies);
  const names = new Set(listed.map(({ Name }) => Name));
  const rows = [...listed, ...standbys.filter(({ Name }) => names.has(Name))];
  return (
    <Table
      columns={columns}
      rows={rows.sort((left, right) => compare(left.Name, right.Name))}
      renderRow={(copy) => ("Kind" in copy ? renderStandby(copy) : renderCopy(copy))}
      empty={empty}
    />
  );
}

/** Sorts by name, with the current copies of each volume first. */
export function compareCopies(left: VolumeCopy, right: VolumeCopy): number {
  return (
    compare(left.Name, right.Name) ||
    Number(isCurrentCopy(right)) - Number(isCurrentCopy(left)) ||
    compare(left.Hostname, right.Hostname)
  );
}

export function CopyState({ copy }: { readonly copy: VolumeCopy }): ReactNode {
  const [tone, label] = getCopyState(copy);
  return <Badge tone={tone}>{label}</Badge>;
}

export function VolumeSize({
  bytes,
  isMeasuring,
}: {
  readonly bytes: number | undefined;
  readonly isMeasuring: boolean;
}): ReactNode {
  if (bytes !== undefined) return formatBytes(bytes);
  return <span className="soft">{isMeasuring ? "…" : "unknown"}</span>;
}
