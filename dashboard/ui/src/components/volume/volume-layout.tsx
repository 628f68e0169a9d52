import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { isCurrentCopy } from "../../../../../client/volume.ts";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import { toSentence } from "../../data/error-text.ts";
import { getVolumePath } from "../../data/navigation.ts";
import { usePolling } from "../../data/use-polling.ts";
import { DetailList, StackLink } from "../common.tsx";
import { Card, PageHeader } from "../ui/layout.tsx";
import { RemoveCopy, RevertCopy } from "./copy-actions.tsx";
import { CopyTable } from "./copy-table.tsx";
import { Banner, HostLink, RequestErrors, ServiceLinks } from "./shared.tsx";
import { useStandbyVolumes } from "./standby-copies.tsx";
import { CopyState, sizeIntervalMs, VolumeSize } from "./volume-table.tsx";
import { getCopyKey, getRestoredVolume, isOutdatedCopy, isUnavailableCopy, volumesPath } from "./volumes.ts";

/** The copies of one volume, with the current copies first. */
export type Copies = readonly [VolumeCopy, ...VolumeCopy[]];

export function VolumeHeader({
  copies,
  children,
}: {
  readonly copies: Copies;
  readonly children?: ReactNode;
}): ReactNode {
  const copy = copies.find(isUnavailableCopy) ?? copies.find(({ Tasks }) => Tasks.length > 0) ?? copies[0];
  return (
    <PageHeader title={copy.Name} parents={[["Volumes", "/volumes"]]} status={<CopyState copy={copy} />}>
      {children}
    </PageHeader>
  );
}

interface VolumeSummaryProps {
  readonly copies: Copies;
  /** The sizes are measured again when this value changes. */
  readonly version?: string;
  readonly lastBackup?: ReactNode;
  /** Shown between the summary and the copies. */
  readonly children?: ReactNode;
}

export function VolumeSummary({ copies: listed, version = "", lastBackup, children }: VolumeSummaryProps): ReactNode {
  const [{ Name, Stack = "" }] = listed;
  const key = `${version} ${listed.map((copy) => `${getCopyKey(copy)} ${copy.Availability} ${copy.State}`).join()}`;
  const { data, error } = usePolling(`${volumesPath}/${encodeURIComponent(Name)}`, key, sizeIntervalMs);
  const standbys = useStandbyVolumes(key);
  const isMeasuring = data === undefined && error === "";
  const copies = listed.map((copy): VolumeCopy => {
    const { Size, Containers } = data?.Copies.find(({ NodeID }) => NodeID === copy.NodeID) ?? {};
    return { ...copy, ...(Size !== undefined && { Size }), ...(Containers && { Containers }) };
  });
  const current = copies.filter(isCurrentCopy);
  const sizes = current.flatMap(({ Size }) => Size ?? []);
  const isMeasured = sizes.length > 0 && sizes.length === current.length;
  const restoredVolumeName = getRestoredVolume(Name);
  const nodes = current.map((copy) => <HostLink key={copy.NodeID} id={copy.NodeID} hostname={copy.Hostname} />);
  return (
    <>
      <Card>
        <DetailList
          details={{
            [nodes.length > 1 ? "Nodes" : "Node"]:
              nodes.length === 0 ? "No current copy" : <span className="link-list">{nodes}</span>,
            Size: (
              <VolumeSize
                bytes={isMeasured ? sizes.reduce((sum, size) => sum + size) : undefined}
                isMeasuring={isMeasuring}
              />
            ),
            Services: <ServiceLinks names={[...new Set(copies.flatMap(({ Services }) => Services))]} />,
            Stack: Stack && <StackLink name={Stack} />,
            "Last backup": lastBackup,
          }}
        />
      </Card>
      {restoredVolumeName !== undefined && (
        <Card
          title="Earlier data"
          actions={
            listed.length === 1 &&
            listed[0].Availability === "available" && (
              <>
                <RevertCopy copy={listed[0]} original={restoredVolumeName} />
                <RemoveCopy copy={listed[0]} copies={listed} />
              </>
            )
          }
        >
          <p>
            This volume holds the data that <Link href={getVolumePath(restoredVolumeName)}>{restoredVolumeName}</Link>{" "}
            had before a restore, a failover or a failed move. It may be the only record of the last writes before that.
          </p>
        </Card>
      )}
      {children}
      <Card title="Copies" description="Each node has its own copy of a volume. Only standby copies are refreshed.">
        <RequestErrors errors={[standbys.error]} />
        <CopyTable
          standbys={standbys.data?.filter((copy) => copy.Name === Name) ?? []}
          copies={copies}
          isMeasuring={isMeasuring}
        />
      </Card>
    </>
  );
}

const unavailabilityMessages = {
  unreachable: ["is unreachable", "Bring the node back online to continue without losing data."],
  removed: ["was removed from the cluster", "Rejoin the host to the cluster to continue without losing data."],
  missing: ["now uses a different disk", "Mount the original disk and restart Docker to continue without losing data."],
  deleted: ["no longer has the volume", "The volume was deleted. Create it there again, and restore its files."],
} as const;

/** Explains the ways to recover from an outdated copy, or from the failure of the volume's node. */
export function UnavailableBanner({
  copies,
  recover,
}: {
  readonly copies: Copies;
  readonly recover?: ReactNode;
}): ReactNode {
  const outdated = copies.find(isOutdatedCopy);
  if (outdated !== undefined)
    return (
      <Banner tone="bad" icon={TriangleAlert} title={`The data on ${outdated.Hostname} is outdated`}>
        <p>
          This copy was replaced or abandoned before the cluster was recovered from an older state. Its tasks wait until
          an admin chooses a copy under “Copies”. If the newer copy is not listed, connect its node first.
        </p>
      </Banner>
    );
  const copy = copies.find(isUnavailableCopy);
  if (copy === undefined || copy.Availability === "available") return undefined;
  const isDeleted = copy.State === "deleted";
  const [cause, fix] = unavailabilityMessages[isDeleted ? "deleted" : copy.Availability];
  return (
    <Banner
      tone="bad"
      icon={TriangleAlert}
      title={`The data ${isDeleted ? "was" : "is"} on ${copy.Hostname}, which ${cause}`}
      actions={recover}
    >
      <p>Tasks that need this data cannot start on another node. {fix}</p>
      {copy.Recovery !== undefined && <p>{toSentence(copy.Recovery)}</p>}
      <p className="soft">An admin can also choose another copy, or abandon this copy, under “Copies”.</p>
    </Banner>
  );
}
