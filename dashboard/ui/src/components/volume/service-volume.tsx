import { LifeBuoy } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { StandbyStatus } from "../../../../../model/api/volume-responses.ts";
import type { BackupStatus, BackupSummary, RunSummary } from "../../../../../model/backup/api.ts";
import { useCluster } from "../../data/live.ts";
import { getServicePath, getVolumePath } from "../../data/navigation.ts";
import { useRefreshingFetch } from "../../data/refresh.ts";
import { BackupListCard, BackupSetupCard } from "../backup/backup-list.tsx";
import { type RestoreOptions, useBackups } from "../backup/backup-table.tsx";
import { RestoreDialog, type RestoreKind } from "../backup/restore-dialog.tsx";
import { BackUpNow } from "../backup/run-actions.tsx";
import { getRunsVersion, RunBanners, RunTable, useRuns } from "../backup/runs.tsx";
import { backupsPath, LastBackup } from "../backup/status.tsx";
import { Badge, LoadingOrError } from "../common.tsx";
import { Callout } from "../resource/callout.tsx";
import { Tabs } from "../tabs.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { MoveAction } from "./move.tsx";
import { isUnfinished, RelocationBanner, useRelocation } from "./relocation.tsx";
import { RequestErrors } from "./shared.tsx";
import { FailoverAction, StandbyCard, useStandbys } from "./standby.tsx";
import { type Copies, UnavailableBanner, VolumeHeader, VolumeSummary } from "./volume-layout.tsx";
import { findBackupStatus, getCopyKey, isCurrentCopy, isUnavailableCopy } from "./volumes.ts";

interface ServiceVolumeProps {
  readonly copies: Copies;
  /** The service to which moves, backups and restores apply. */
  readonly service: LiveService;
  readonly initialStatuses: readonly BackupStatus[];
  /** The names of all volumes in the cluster. */
  readonly volumeNames: readonly string[];
  readonly tab: string;
  /** Shown above the tabs. */
  readonly children: ReactNode;
}

/** The page of a local volume that a replicated service mounts. */
export function ServiceVolume({
  copies,
  service,
  initialStatuses,
  volumeNames,
  tab,
  children,
}: ServiceVolumeProps): ReactNode {
  const [{ Name }] = copies;
  const runs = useRuns(service.id);
  const standbys = useStandbys(service, copies);
  const copiesVersion = copies.map((copy) => `${getCopyKey(copy)} ${copy.State}`).join();
  const { relocation, isLoading } = useRelocation(service, copiesVersion);
  const version = getRunsVersion(runs.data);
  const polledStatuses = useRefreshingFetch(backupsPath, { version });
  const statuses = polledStatuses.data ?? initialStatuses;
  const status = findBackupStatus({ Name, Services: [service.name] }, statuses);
  const sources = copies.filter(isCurrentCopy);
  const isAvailable = sources.some(({ Availability }) => Availability === "available");
  // If the volume's node has failed, hide the success messages of earlier operations. They would otherwise appear above
  // the failure banner.
  const isLost = !isAvailable && copies.some(isUnavailableCopy);
  // A later operation makes the success message of an earlier operation misleading.
  const relocatedAt = Date.parse(relocation?.StartedAt ?? "");
  // A revert replaces the volume with the previous data by a volume with a longer name.
  const isReverted = (previous: string): boolean =>
    volumeNames.some((name) => name !== previous && name.startsWith(previous));
  const isOutdated = ({ State, CreatedAt, PreviousVolumes = [] }: RunSummary): boolean =>
    State === "complete" && (isLost || Date.parse(CreatedAt) < relocatedAt || PreviousVolumes.some(isReverted));
  const isReplaced = runs.data?.some(
    ({ Kind, State, CreatedAt }) =>
      (Kind === "restore" || Kind === "recover") && State !== "failed" && Date.parse(CreatedAt) > relocatedAt,
  );
  // A failover names no volumes, but it covers those of its replica's standby copy.
  const isAffected =
    relocation?.kind === "move"
      ? relocation.Volumes.includes(Name)
      : standbys.data?.some(({ Slot }) => Slot === relocation?.Slot) || service.replicas === 1;
  const showsRelocation =
    relocation !== undefined && isAffected && !((isLost || isReplaced) && relocation.State === "completed");
  const isIdle = !isLoading && (relocation === undefined || !isUnfinished(relocation));
  const errors = [runs.error, polledStatuses.error, standbys.error];
  const loaded = runs.data && standbys.data && { runs: runs.data, standbys: standbys.data };
  return (
    <>
      <VolumeHeader copies={copies}>
        {isIdle &&
          standbys.data?.map((standby) => (
            <FailoverAction key={standby.Slot} service={service} status={standby} copies={copies} />
          ))}
        {isAvailable && isIdle && <MoveAction service={service} sources={sources} />}
        {isAvailable && status !== undefined && (
          <BackUpNow service={service} target={status.Target} mode={status.Mode} variant="primary" />
        )}
      </VolumeHeader>
      <Tabs base={getVolumePath(Name)} current={tab} names={{ summary: "Summary", runs: "Backup runs" }} />
      <div className="storage-page">
        {children}
        <RequestErrors errors={errors} />
        {service.isStopped && (
          <Callout level="warning">
            <Link href={getServicePath(service)}>{service.name}</Link> is stopped.
          </Callout>
        )}
        {showsRelocation && <RelocationBanner service={service} relocation={relocation} />}
        <RunBanners runs={runs.data ?? []} isOutdated={isOutdated} problems={status?.Problems ?? []} />
        {loaded === undefined && !errors.some(Boolean) && <LoadingOrError />}
        {loaded !== undefined && tab === "runs" && (
          <RunTable runs={loaded.runs} empty={`${service.name} has no recent backup runs.`} />
        )}
        {loaded !== undefined && tab !== "runs" && (
          <Summary
            {...{ copies, service, status, isIdle, ...loaded }}
            isExcluded={statuses.some(({ Service }) => Service === service.name)}
          />
        )}
      </div>
    </>
  );
}

interface SummaryProps extends Pick<ServiceVolumeProps, "copies" | "service"> {
  readonly status: BackupStatus | undefined;
  readonly runs: readonly RunSummary[];
  readonly standbys: readonly StandbyStatus[];
  readonly isExcluded: boolean;
  /** False while a move or a failover is in progress. */
  readonly isIdle: boolean;
}

function Summary(props: SummaryProps): ReactNode {
  const { copies, service, status, runs, standbys, isExcluded, isIdle } = props;
  const lastRun = runs.find(
    ({ Kind, State, Volumes }) => Kind === "backup" && State === "complete" && Volumes?.includes(copies[0].Name),
  );
  if (status !== undefined || lastRun !== undefined || standbys.length > 0)
    return <SummaryWithBackups {...props} target={status === undefined ? lastRun?.Target : undefined} />;
  return (
    <>
      {isIdle && <UnavailableBanner copies={copies} />}
      <VolumeSummary copies={copies} version={getRunsVersion(runs)} lastBackup={<LastBackup status={undefined} />}>
        <BackupSetupCard service={service} isExcluded={isExcluded} />
        <StandbyCard service={service} statuses={standbys} />
      </VolumeSummary>
    </>
  );
}

function SummaryWithBackups(props: SummaryProps & Pick<RestoreOptions, "target">): ReactNode {
  const { copies, service, status, runs, standbys, target, isIdle } = props;
  const { tables } = useCluster();
  const version = getRunsVersion(runs);
  const list = useBackups(service.id, target, version);
  // The status describes the last run, but the list shows what the target has now.
  const isUnconfirmed =
    status?.LastGoodAt !== undefined && (list.error !== "" || (list.data?.Warnings.length ?? 0) > 0);
  const getKind = ({ Slot }: BackupSummary): RestoreKind => {
    if (!copies.some(isUnavailableCopy)) return "restore";
    // A replica needs only a restore if its task uses an available copy of the volume. Any other replica needs a
    // recovery.
    const tasks = copies.flatMap(({ Availability, Tasks }) => (Availability === "available" ? Tasks : []));
    return tasks.some(({ ID }) => tables.task.get(ID)?.slot === Slot) ? "restore" : "recover";
  };
  const recoverableBackups = list.data?.Backups.filter((backup) => getKind(backup) === "recover") ?? [];
  const recoverButton = recoverableBackups[0] && (
    <RecoverButton
      service={service}
      target={target}
      backups={recoverableBackups}
      initialId={recoverableBackups[0].ID}
    />
  );
  return (
    <>
      {isIdle && <UnavailableBanner copies={copies} recover={recoverButton} />}
      <VolumeSummary
        copies={copies}
        version={version}
        lastBackup={isUnconfirmed ? <Badge tone="bad">not confirmed</Badge> : <LastBackup status={status} />}
      >
        <BackupListCard status={status} list={list} restore={{ service, target, getKind }} />
        <StandbyCard service={service} statuses={standbys} />
      </VolumeSummary>
    </>
  );
}

function RecoverButton(props: {
  readonly service: LiveService;
  readonly backups: readonly BackupSummary[];
  readonly target: string | undefined;
  readonly initialId: string;
}): ReactNode {
  return (
    <DialogButton
      label="Recover from backup"
      icon={LifeBuoy}
      className="danger"
      stack={props.service.stack}
      renderDialog={(onClose) => <RestoreDialog kind="recover" {...props} onClose={onClose} />}
    />
  );
}
