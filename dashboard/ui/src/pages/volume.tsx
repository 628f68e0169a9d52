import { type ReactNode, useState } from "react";
import { RemovedServiceBackups, useRemovedServiceRuns } from "../components/backup/removed-service.tsx";
import { useRuns } from "../components/backup/runs.tsx";
import { backupsPath } from "../components/backup/status.tsx";
import { LoadingOrError, NotFound } from "../components/common.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { Form, SelectField } from "../components/ui/form.tsx";
import { RemoveCopy } from "../components/volume/copy-actions.tsx";
import { ServiceVolume } from "../components/volume/service-volume.tsx";
import { RequestErrors } from "../components/volume/shared.tsx";
import { type Copies, UnavailableBanner, VolumeHeader, VolumeSummary } from "../components/volume/volume-layout.tsx";
import { compareCopies } from "../components/volume/volume-table.tsx";
import { findBackupStatus, getRestoredVolume, volumesPath } from "../components/volume/volumes.ts";
import { getTasksVersion } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { useRefreshingFetch } from "../data/refresh.ts";
import { useFetch } from "../data/use-fetch.ts";

export function VolumePage({
  name,
  tab = "summary",
}: {
  readonly name: string;
  readonly tab: string | undefined;
}): ReactNode {
  const { tables } = useCluster();
  const [selectedId, setSelectedId] = useState("");
  // Refetch when the tasks change. Moves, restores and node failures all change the tasks, and the live stream reports
  // that before the next poll would.
  const version = getTasksVersion(
    [...tables.task.values()].filter(({ service }) => tables.service.get(service)?.volumes.includes(name)),
  );
  // Poll the volume list rather than the endpoint for a single volume, which would make the nodes measure its size each
  // time.
  const all = useRefreshingFetch(volumesPath, { version });
  const statuses = useFetch(backupsPath, name);
  if (all.data === undefined || statuses.data === undefined)
    return <LoadingOrError error={all.error || statuses.error} />;
  const [first, ...rest] = all.data.filter(({ Name }) => Name === name).sort(compareCopies);
  if (first === undefined) return <NotFound kind="volume" />;
  const copies: Copies = [first, ...rest];
  const names = copies.flatMap(({ Services, Content }) => (Content === "remote" ? [] : Services));
  const services = [...tables.service.values()].filter(
    (service) => names.includes(service.name) && service.mode === "replicated",
  );
  const backupService = findBackupStatus({ Name: name, Services: names }, statuses.data)?.Service;
  const service =
    services.find(({ id }) => id === selectedId) ?? services.find((each) => each.name === backupService) ?? services[0];
  const notices = (
    <>
      <RequestErrors errors={[all.error, statuses.error]} />
      <Problems about={{ volume: name }} />
    </>
  );
  const isUnused =
    rest.length === 0 &&
    first.Availability === "available" &&
    first.Content !== "remote" &&
    first.State !== "reserved" &&
    first.Services.length + first.Tasks.length === 0;
  if (service === undefined)
    return (
      <>
        <VolumeHeader copies={copies}>
          {isUnused && getRestoredVolume(name) === undefined && <RemoveCopy copy={first} copies={copies} />}
        </VolumeHeader>
        <div className="storage-page">
          {notices}
          <UnavailableBanner copies={copies} />
          <VolumeSummary copies={copies}>
            <FormerBackups name={name} />
          </VolumeSummary>
          {names.length > 0 && (
            <p className="soft">Only the local volumes of replicated services can be moved or backed up.</p>
          )}
        </div>
      </>
    );
  return (
    <ServiceVolume
      key={`${name} ${service.id}`}
      copies={copies}
      service={service}
      initialStatuses={statuses.data}
      volumeNames={all.data.map(({ Name }) => Name)}
      tab={tab}
    >
      {notices}
      {services.length > 1 && (
        <Form>
          <SelectField
            label="Service"
            hint="Several services mount this volume. Moves and backups apply to the selected service."
            value={service.id}
            set={setSelectedId}
            options={services.map((each) => ({ value: each.id, label: each.name }))}
          />
        </Form>
      )}
    </ServiceVolume>
  );
}

/** Lists the backups that a removed service has made of the volume. */
function FormerBackups({ name }: { readonly name: string }): ReactNode {
  const { data = [], error } = useRuns();
  const runs = useRemovedServiceRuns(data.filter(({ Volumes }) => Volumes?.includes(name)));
  return (
    <>
      <RequestErrors errors={[error]} />
      {runs.map((run) => (
        <RemovedServiceBackups key={run.ID} run={run} />
      ))}
    </>
  );
}
