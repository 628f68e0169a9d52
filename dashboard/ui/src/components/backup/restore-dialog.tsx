import { type ReactNode, useEffect, useState } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { BackupSummary, RunRequest, RunResponse } from "../../../../../model/backup/api.ts";
import { acceptLosses, callApi } from "../../data/api.ts";
import { getSortedNodes } from "../../data/derive.ts";
import { describeError, toSentence } from "../../data/error-text.ts";
import { useCluster } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { sendChange } from "../../data/refresh.ts";
import type { FetchState } from "../../data/use-fetch.ts";
import { ActionDialog } from "../action.tsx";
import { LoadingOrError } from "../common.tsx";
import { formatBytes, formatDateTime, formatTimeSpan } from "../format.ts";
import { Callout } from "../resource/callout.tsx";
import { CheckboxField, SelectField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";
import { getBackupSlot } from "./run-actions.tsx";

export type RestoreKind = "restore" | "recover";

interface RestoreDialogProps {
  /** A recovery restores the data onto another node. It is used when the node with the data is down or was removed. */
  readonly kind: RestoreKind;
  readonly service: LiveService;
  /** The backups to choose from, newest first. */
  readonly backups: readonly BackupSummary[];
  /** The reasons why `backups` may be incomplete. */
  readonly warnings?: readonly string[];
  /** Set if the backups are not in the service's own target. */
  readonly target?: string | undefined;
  readonly initialId: string;
  readonly onClose: () => void;
}

export function RestoreDialog({
  kind,
  service,
  backups,
  warnings = [],
  target,
  initialId,
  onClose,
}: RestoreDialogProps): ReactNode {
  const [backupId, setBackupId] = useState(initialId);
  const [nodeId, setNodeId] = useState("");
  const [isNodeOff, setNodeOff] = useState(false);
  const [skipsBackup, setSkipsBackup] = useState(false);
  const nodes = getSortedNodes(useCluster()).filter(
    ({ state, availability }) => state === "ready" && availability === "active",
  );
  const backup = backups.find(({ ID }) => ID === backupId);
  const slot = backup && getBackupSlot(service, backup);
  const from = backup?.Service === service.name ? undefined : backup?.Service;
  const path = `/skein/v1/services/${service.id}/${kind}` as const;
  const request: RunRequest = {
    Backup: backupId,
    ...(from !== undefined && { From: from }),
    ...(target !== undefined && { Target: target }),
    ...(skipsBackup && { SkipBackup: true }),
    ...(slot !== undefined && { Slot: slot }),
    ...(nodeId !== "" && { Node: nodeId }),
  };
  const { data, error } = useDryRun(path, request);
  const plan = data?.Plan;
  const isRecovery = kind === "recover";
  // Send the node that the dry run selected, so that the recovery uses the same node that the user was shown.
  const body: RunRequest = { ...request, ...(isRecovery && plan && { Node: plan.NodeID }) };
  return (
    <ActionDialog
      isIrreversible
      label={isRecovery ? "Recover" : "Restore"}
      title={isRecovery ? `Recover ${service.name} from a backup` : `Restore ${service.name}`}
      description={
        isRecovery
          ? "Restores a backup on another node, and starts the service there."
          : plan?.Primary === undefined
            ? "Replaces the volumes that the backup contains. The service stops while its data is replaced."
            : "Loads the dump into the running primary."
      }
      command={formatCommand(
        isRecovery ? "service recover --from-backup --backup" : "backup restore --backup",
        backupId,
        from !== undefined && `--from=${from}`,
        target !== undefined && `--target=${target}`,
        skipsBackup && "--skip-backup",
        slot !== undefined && `--slot=${slot}`,
        isRecovery && plan && `--node=${plan.Hostname}`,
        service.name,
      )}
      isSubmitDisabled={plan === undefined}
      run={(signal) => {
        acceptLosses(signal, "data", plan?.Volumes ?? []);
        return sendChange(path, { body, signal, knownWarnings: data?.Warnings });
      }}
      onClose={onClose}
    >
      <SelectField
        label="Backup"
        value={backupId}
        set={setBackupId}
        options={backups.map((item) => ({ value: item.ID, label: describeBackup(service, item) }))}
      />
      {isRecovery && (
        <SelectField
          label="Node"
          value={nodeId}
          set={setNodeId}
          options={[
            { value: "", label: "The eligible node with the fewest tasks" },
            ...nodes.map(({ id, name }) => ({ value: id, label: name })),
          ]}
        />
      )}
      {plan === undefined ? (
        <LoadingOrError error={error} />
      ) : (
        <RestoreEffects kind={kind} name={service.name} plan={plan} />
      )}
      {error.includes("constraint") && (
        <p>
          <Link href={`${getServicePath(service)}/edit`}>Edit the placement of {service.name}</Link>, and then recover
          it.
        </p>
      )}
      {plan !== undefined && plan.Primary === undefined && (
        <Callout level="blocked">
          The backup is <b>{formatTimeSpan(plan.AgeSeconds * 1_000)} old</b>. The service loses all changes that were
          made since then.
        </Callout>
      )}
      {[...new Set([...warnings, ...(backup?.Warnings ?? []), ...(data?.Warnings ?? [])])].map((warning) => (
        <Callout key={warning} level="warning">
          {toSentence(warning)}
        </Callout>
      ))}
      {(skipsBackup || plan?.BacksUpFirst) && (
        <CheckboxField label="Skip the backup of the current data" value={skipsBackup} set={setSkipsBackup} />
      )}
      {isRecovery && (
        <CheckboxField
          required
          label="The failed node is powered off"
          hint="A node that is only disconnected still runs the old task."
          value={isNodeOff}
          set={setNodeOff}
        />
      )}
    </ActionDialog>
  );
}

function describeBackup(service: LiveService, backup: BackupSummary): string {
  const slot = getBackupSlot(service, backup);
  const origin = backup.Service === undefined || backup.Service === service.name ? "" : `${backup.Service}, `;
  const details = [
    backup.ID.slice(0, 12),
    backup.RestorePoint && "restore point",
    backup.Bytes !== undefined && formatBytes(backup.Bytes),
    backup.Warnings && "check before use",
  ];
  return `${formatDateTime(backup.CreatedAt)} (${origin}${slot === undefined ? "" : `replica ${slot}, `}${details.filter(Boolean).join(", ")})`;
}

interface RestoreEffectsProps {
  readonly kind: RestoreKind;
  readonly name: string;
  readonly plan: NonNullable<RunResponse["Plan"]>;
}

function RestoreEffects({
  kind,
  name,
  plan: { Backup, Volumes, Hostname, AgeSeconds, Abandons, Primary, BacksUpFirst },
}: RestoreEffectsProps): ReactNode {
  if (Primary !== undefined)
    return (
      <ul className="effects" aria-label="Effects">
        <li>
          The restore command writes the dump into the live database of <b>{Primary}</b> on {Hostname}.
        </li>
        <li>
          The backup is <b>{formatTimeSpan(AgeSeconds * 1_000)} old</b>. The current data is{" "}
          {BacksUpFirst ? "backed up first" : "not kept"}.
        </li>
      </ul>
    );
  const volumes = <b>{Volumes.join(", ")}</b>;
  return (
    <ul className="effects" aria-label="Effects">
      <li>
        The backup contains{" "}
        {Backup.Snapshots.map(({ Volume }) => (Volume === undefined ? "a dump" : `volume ${Volume}`)).join(", ")}.
      </li>
      <li>
        {kind === "restore" ? (
          <>
            All data in {volumes} on {Hostname} is replaced.
          </>
        ) : (
          <>
            The backup is restored into {volumes} on {Hostname}.
          </>
        )}
      </li>
      {Backup.Snapshots.some(({ Volume }) => Volume === undefined) && (
        <li>The dump is loaded into empty volumes. Other files in these volumes, such as uploads, are not restored.</li>
      )}
      {kind === "restore" && (
        <>
          <li>
            {name} keeps running while the backup is downloaded. Its task then stops, and starts again with the restored
            data.
          </li>
          <li>
            The replaced data stays on {Hostname} in a separate volume until you remove it, so the node needs disk space
            for both.
          </li>
        </>
      )}
      {Abandons.length > 0 && (
        <li>The data on {Abandons.join(", ")} is kept as an old copy, which no task uses, even if the node returns.</li>
      )}
    </ul>
  );
}

/** Sends the restore request as a dry run and returns the plan. Never returns a stale plan from an earlier request. */
function useDryRun(
  path: `/skein/v1/services/${string}/${"restore" | "recover"}`,
  request: RunRequest,
): FetchState<RunResponse> {
  const key = JSON.stringify({ ...request, DryRun: true });
  const [result, setResult] = useState<FetchState<RunResponse> & { readonly key: string }>();
  useEffect(() => {
    const controller = new AbortController();
    callApi(path, { method: "POST", body: JSON.parse(key), signal: controller.signal }).then(
      (data) => controller.signal.aborted || setResult({ key, data, error: "" }),
      (error: unknown) => controller.signal.aborted || setResult({ key, data: undefined, error: describeError(error) }),
    );
    return () => controller.abort();
  }, [path, key]);
  return result?.key === key ? result : { data: undefined, error: "" };
}
