import { type ReactNode, useState } from "react";
import type { VolumeCopy } from "../../../../model/api/volume-responses.ts";
import type { BackupStatus } from "../../../../model/backup/api.ts";
import { backupsPath } from "../components/backup/status.tsx";
import { LoadingOrError, NotFound } from "../components/common.tsx";
import { Form, SelectField } from "../components/ui/form.tsx";
import { ServiceVolume } from "../components/volume/service-volume.tsx";
import { RequestErrors } from "../components/volume/shared.tsx";
import { type Copies, UnavailableBanner, VolumeHeader, VolumeSummary } from "../components/volume/volume-layout.tsx";
import { compareCopies } from "../components/volume/volume-table.tsx";
import { findBackupStatus, volumesPath } from "../components/volume/volumes.ts";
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
  const all = useRefreshingFetch<readonly VolumeCopy[]>(volumesPath, { version });
  const statuses = useFetch<readonly BackupStatus[]>(backupsPath, name);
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
  const errors = <RequestErrors errors={[all.error, statuses.error]} />;
  if (service === undefined)
    return (
      <>
        <VolumeHeader copies={copies} />
        <div className="storage-page">
          {errors}
          <UnavailableBanner copies={copies} />
          <VolumeSummary copies={copies} />
          <p className="soft">Only the local volumes of replicated services can be moved or backed up.</p>
        </div>
      </>
    );
  return (
    <ServiceVolume
      key={`${name} ${service.id}`}
      copies={copies}
      service={service}
      initialStatuses={statuses.data}
      tab={tab}
    >
      {errors}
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
