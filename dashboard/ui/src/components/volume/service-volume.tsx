import { LifeBuoy, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { BackupList, BackupStatus, BackupSummary, RunSummary } from "../../../../../model/backup/api.ts";
import { useCluster } from "../../data/live.ts";
import { getVolumePath } from "../../data/navigation.ts";
import { useRefreshingFetch } from "../../data/refresh.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { BackupListCard, BackupSetupCard } from "../backup/backup-list.tsx";
import { RestoreDialog, type RestoreKind } from "../backup/restore-dialog.tsx";
import { BackUpNow } from "../backup/run-actions.tsx";
import { getRunsVersion, RunBanners, RunTable, useRuns } from "../backup/runs.tsx";
import { backupsPath, LastBackup } from "../backup/status.tsx";
import { LoadingOrError } from "../common.tsx";
import { Tabs } from "../tabs.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { isMoving, MoveAction, MoveBanner, useMove } from "./move.tsx";
import { Banner, RequestErrors } from "./shared.tsx";
import { StandbyBanners, useStandbys } from "./standby.tsx";
import { type Copies, UnavailableBanner, VolumeHeader, VolumeSummary } from "./volume-layout.tsx";
import { findBackupStatus, isCurrentCopy, isUnavailableCopy } from "./volumes.ts";

interface ServiceVolumeProps {
  readonly copies: Copies;
  /** The service to which moves, backups and restores apply. */
  readonly service: LiveService;
  readonly initialStatuses: readonly BackupStatus[];
  readonly tab: string;
  /** Shown above the tabs. */
  readonly children: ReactNode;
}

/** The page of a local volume that a replicated service mounts. */
export function ServiceVolume({ copies, service, initialStatuses, tab, children }: ServiceVolumeProps): ReactNode {
  const [{ Name }] = copies;
  const runs = useRuns(service.id);
  const move = useMove(service);
  const standbys = useStandbys(service, copies);
  const hasStandby = standbys.some(({ Copy }) => Copy !== undefined);
  const version = getRunsVersion(runs.data);
  const polledStatuses = useRefreshingFetch<readonly BackupStatus[]>(backupsPath, { version });
  const statuses = polledStatuses.data ?? initialStatuses;
  const status = findBackupStatus({ Name, Services: [service.name] }, statuses);
  const sources = copies.filter(isCurrentCopy);
  const isAvailable = sources.some(({ Availability }) => Availability === "available");
  // If the volume's node has failed, hide the success messages of earlier operations. They would otherwise appear above
  // the failure banner.
  const isLost = !isAvailable && copies.some(isUnavailableCopy);
  const shownRuns = runs.data?.filter(({ State }) => !isLost || State !== "complete") ?? [];
  const showsMove = move?.Volumes.includes(Name) === true && !(isLost && move.State === "completed");
  const hasProblems = status !== undefined && status.Problems.length > 0;
  return (
    <>
      <VolumeHeader copies={copies}>
        {isAvailable && !isMoving(move) && <MoveAction service={service} sources={sources} />}
        {isAvailable && status !== undefined && (
          <BackUpNow service={service} target={status.Target} mode={status.Mode} variant="primary" />
        )}
      </VolumeHeader>
      <Tabs base={getVolumePath(Name)} current={tab} names={{ summary: "Summary", runs: "Backup runs" }} />
      <div className="storage-page">
        {children}
        <RequestErrors errors={[runs.error, polledStatuses.error]} />
        {showsMove && <MoveBanner service={service} move={move} />}
        <StandbyBanners service={service} statuses={standbys} />
        <RunBanners runs={shownRuns} problems={status?.Problems ?? []} />
        {hasProblems && (
          <Banner
            tone={status.Condition === "prune-failed" || status.Condition === "local" ? "busy" : "bad"}
            icon={TriangleAlert}
            title="The backups need attention"
          >
            <p>{status.Problems.join("\n")}</p>
          </Banner>
        )}
        {runs.data === undefined && runs.error === "" && <LoadingOrError />}
        {runs.data !== undefined && tab === "runs" && (
          <RunTable runs={runs.data} empty={`${service.name} has no recent backup runs.`} />
        )}
        {runs.data !== undefined && tab !== "runs" && status !== undefined && (
          <SummaryWithBackups
            copies={copies}
            service={service}
            status={status}
            runs={runs.data}
            hasStandby={hasStandby}
          />
        )}
        {runs.data !== undefined && tab !== "runs" && status === undefined && (
          <>
            <UnavailableBanner copies={copies} hasStandby={hasStandby} />
            <VolumeSummary copies={copies} version={version} lastBackup={<LastBackup status={undefined} />}>
              <BackupSetupCard
                service={service}
                isExcluded={statuses.some(({ Service }) => Service === service.name)}
              />
            </VolumeSummary>
          </>
        )}
      </div>
    </>
  );
}

interface SummaryWithBackupsProps extends Pick<ServiceVolumeProps, "copies" | "service"> {
  readonly status: BackupStatus;
  readonly runs: readonly RunSummary[];
  readonly hasStandby: boolean;
}

function SummaryWithBackups({ copies, service, status, runs, hasStandby }: SummaryWithBackupsProps): ReactNode {
  const { tables } = useCluster();
  const version = getRunsVersion(runs);
  // Listing the backups starts restic on a node, so the list is fetched again only when a run has ended.
  const query = new URLSearchParams({ service: service.id, target: status.Target, warnings: "true" });
  const reply = useFetch<BackupList>(`${backupsPath}/snapshots?${query.toString()}`, version);
  const list = reply.data;
  const backups = { ...reply, data: list?.Backups };
  const getKind = ({ Slot }: BackupSummary): RestoreKind => {
    if (!copies.some(isUnavailableCopy)) return "restore";
    // A replica needs only a restore if its task uses an available copy of the volume. Any other replica needs a
    // recovery.
    const tasks = copies.flatMap(({ Availability, Tasks }) => (Availability === "available" ? Tasks : []));
    return tasks.some(({ ID }) => tables.task.get(ID)?.slot === Slot) ? "restore" : "recover";
  };
  const recoverableBackups = backups.data?.filter((backup) => getKind(backup) === "recover") ?? [];
  const recoverButton = recoverableBackups[0] && (
    <RecoverButton service={service} backups={recoverableBackups} initialId={recoverableBackups[0].ID} />
  );
  return (
    <>
      <UnavailableBanner copies={copies} hasStandby={hasStandby} recover={recoverButton} />
      <VolumeSummary copies={copies} version={version} lastBackup={<LastBackup status={status} />}>
        <BackupListCard
          service={service}
          status={status}
          backups={backups}
          warnings={list?.Warnings ?? []}
          getKind={getKind}
        />
      </VolumeSummary>
    </>
  );
}

function RecoverButton(props: {
  readonly service: LiveService;
  readonly backups: readonly BackupSummary[];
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
