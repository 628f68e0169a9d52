import { Ban, Check, Download, RotateCcw, Trash2, Undo2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useLocation } from "wouter";
import { wait } from "../../../../../base/io/wait.ts";
import type { VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import { isHostPath } from "../../../../../model/volume/data-mount.ts";
import { ApiResponseError, acceptLosses, callApi, fetchFile } from "../../data/api.ts";
import { downloadFile } from "../../data/download.ts";
import { useCluster, useClusterSelector } from "../../data/live.ts";
import { getVolumePath } from "../../data/navigation.ts";
import { setNotice } from "../../data/notice.ts";
import { sendChange } from "../../data/refresh.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Action, ActionDialog } from "../action.tsx";
import { LoadingOrError } from "../common.tsx";
import { formatTimeSpan } from "../format.ts";
import { Callout } from "../resource/callout.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { CheckboxField } from "../ui/form.tsx";
import { formatCommand } from "./shared.tsx";
import { getRestoredVolume, isCurrentCopy, matchesSource, needsChoice, volumesPath } from "./volumes.ts";

interface CopyProps {
  readonly copy: VolumeCopy;
  /** All copies of the volume. */
  readonly copies: readonly VolumeCopy[];
}

function getCopyPath({ Name, NodeID }: VolumeCopy, action = ""): string {
  return `${volumesPath}/${encodeURIComponent(Name)}${action}?node=${NodeID}`;
}

/** Uses the ID for an unavailable node, because its hostname may now belong to another node. */
function getNodeArgument({ Availability, Hostname, NodeID }: VolumeCopy): string {
  return Availability === "available" ? Hostname : NodeID;
}

/** The menu items for one node's copy of a volume. */
export function CopyActions({ copy, copies }: CopyProps): ReactNode {
  const { Name, Hostname, Availability, Content, Services, Tasks } = copy;
  const mayBeMember = useClusterSelector(({ tables }) =>
    Tasks.some(({ ID }) => (tables.service.get(tables.task.get(ID)?.service ?? "")?.replicas ?? 0) >= 3),
  );
  if (copy.State === "reserved" || Content === "remote") return undefined;
  const others = copies.filter((other) => other !== copy && isCurrentCopy(other));
  const isAvailable = Availability === "available";
  const isInUse = Tasks.length > 0 && isAvailable;
  const isNeeded = isCurrentCopy(copy) && Services.length > 0;
  const isRecordOnly = Availability === "removed" && !isNeeded;
  return (
    <>
      {isAvailable && (others.length > 0 || !isCurrentCopy(copy) || needsChoice(copy)) && (
        <UseCopy copy={copy} others={others} />
      )}
      {isAvailable && (
        <Action
          requiresAdmin
          label="Download this copy"
          submitLabel="Download"
          icon={Download}
          description={`Saves the files of ${Name} on ${Hostname} as a tar archive.${isInUse ? " A task uses the volume, so files that change during the download may be inconsistent." : ""}`}
          command={`${formatCommand("volume export", Name, "--node", Hostname)} > volume.tar`}
          run={async (signal) => downloadFile(`${Name}.tar`, [await fetchFile(getCopyPath(copy, "/export"), signal)])}
        />
      )}
      {isInUse && mayBeMember && copies.length === 1 && (
        <DialogButton
          requiresAdmin
          label="Reset this member"
          icon={RotateCcw}
          className="danger"
          renderDialog={(onClose) => <ResetDialog copy={copy} onClose={onClose} />}
        />
      )}
      {isRecordOnly && <RemoveRecord copy={copy} copies={copies} />}
      {isCurrentCopy(copy) && !isInUse && !isRecordOnly && (
        <Action
          requiresAdmin
          variant="danger"
          label="Abandon this copy"
          icon={Ban}
          description={`The scheduler ignores the data of ${Name} on ${Hostname} from now on. ${others.length === 0 ? `There is no other current copy, so the next task starts with an empty volume, unless it runs on ${Hostname}. ` : ""}No files are deleted.`}
          command={formatCommand("volume forget", Name, "--node", getNodeArgument(copy))}
          run={(signal) => sendChange(getCopyPath(copy, "/forget"), { signal })}
        />
      )}
      {isAvailable && !isInUse && !isNeeded && <RemoveCopy copy={copy} copies={copies} />}
    </>
  );
}

function UseCopy({ copy, others }: { readonly copy: VolumeCopy; readonly others: readonly VolumeCopy[] }): ReactNode {
  const { Name, Hostname, AgeSeconds } = copy;
  const isEmpty = copy.Content !== "data";
  const abandonedDataNote =
    others.length === 0 ? "" : ` The data on ${others.map((other) => other.Hostname).join(", ")} is abandoned.`;
  return (
    <Action
      requiresAdmin
      variant="danger"
      label="Use this copy"
      icon={Check}
      description={`New tasks mount the ${isEmpty ? "empty " : ""}copy of ${Name} on ${Hostname}.${abandonedDataNote} The service loses any changes that are not in this copy. No files are deleted.`}
      command={formatCommand("volume use", Name, "--node", Hostname, isEmpty && "--empty")}
      run={(signal) => sendChange(`${getCopyPath(copy, "/use")}&empty=${isEmpty}`, { signal })}
    >
      {!isCurrentCopy(copy) && AgeSeconds !== undefined && (
        <Callout level="blocked">
          This is an old copy, and not a standby copy. It has received no writes for at least{" "}
          <b>{formatTimeSpan(AgeSeconds * 1_000)}</b>.
        </Callout>
      )}
    </Action>
  );
}

/** A current copy is abandoned first. */
export function RemoveCopy({ copy, copies }: CopyProps): ReactNode {
  const { Name, Hostname } = copy;
  const [, navigate] = useLocation();
  // Undefined until the managers have refused the removal, because it could destroy the last usable data.
  const [isForced, setForced] = useState<boolean>();
  const isAbandonedFirst = isCurrentCopy(copy) && copy.Content !== "empty" && getRestoredVolume(Name) === undefined;
  const remove = async (signal: AbortSignal): Promise<void> => {
    acceptLosses(signal, "data", [Name]);
    if (isAbandonedFirst) await callApi(getCopyPath(copy, "/forget"), { method: "POST", signal });
    try {
      await sendChange(`${getCopyPath(copy)}&force=${isForced === true}`, { method: "DELETE", signal });
    } catch (error) {
      if (error instanceof ApiResponseError && error.message.includes("--force")) setForced(false);
      throw error;
    }
    if (copies.length === 1) navigate("/volumes");
  };
  const commands = [
    isAbandonedFirst && formatCommand("volume forget", Name, "--node", Hostname),
    formatCommand("volume rm", isForced === true && "--force", Name, "--node", Hostname),
  ];
  return (
    <Action
      requiresAdmin
      isIrreversible
      label="Remove this copy"
      submitLabel="Remove"
      icon={Trash2}
      description={`Removes the volume ${Name} from ${Hostname}. Backups and the copies on other nodes are kept.`}
      command={commands.filter(Boolean).join(" && ")}
      onOpen={() => setForced(undefined)}
      run={remove}
    >
      {isHostPath(Name) ? (
        <Callout level="info">
          Skein removes only its record of a host path. First delete the files on {Hostname}.
        </Callout>
      ) : (
        <Callout level="blocked">
          All files of {Name} on {Hostname} are deleted permanently.
        </Callout>
      )}
      {isForced !== undefined && <CheckboxField label="Force the removal" value={isForced} set={setForced} />}
    </Action>
  );
}

function RemoveRecord({ copy, copies }: CopyProps): ReactNode {
  const [, navigate] = useLocation();
  const remove = async (signal: AbortSignal): Promise<void> => {
    acceptLosses(signal, "data", [copy.Name]);
    await sendChange(getCopyPath(copy, "/forget"), { signal });
    if (copies.length === 1) navigate("/volumes");
  };
  return (
    <Action
      requiresAdmin
      variant="danger"
      label="Remove from the list"
      icon={Trash2}
      description={`${copy.Hostname} has left the cluster, and no service needs its copy of ${copy.Name}. No files are deleted.`}
      command={formatCommand("volume forget", copy.Name, "--node", copy.NodeID)}
      run={remove}
    />
  );
}

/** `original` is the volume whose earlier data the copy holds. Its services are stopped during the change. */
export function RevertCopy({ copy, original }: { readonly copy: VolumeCopy; readonly original: string }): ReactNode {
  const [, navigate] = useLocation();
  const services = [...useCluster().tables.service.values()].filter(
    ({ volumes, isStopped }) => !isStopped && volumes.some((source) => matchesSource(source, original)),
  );
  const names = services.map(({ name }) => name);
  const revert = async (signal: AbortSignal): Promise<void> => {
    const send = (id: string, action: string, until: AbortSignal): Promise<void> =>
      sendChange(`/skein/v1/services/${id}/${action}`, { signal: until });
    try {
      for (const { id } of services) await send(id, "stop", signal);
      if (services.length > 0) await waitUntilUnmounted(copy, [original], signal);
      await sendChange(getCopyPath(copy, "/revert"), { signal });
    } finally {
      // The services must also start again after a cancellation.
      await Promise.all(services.map(({ id }) => send(id, "start", new AbortController().signal)));
    }
    navigate(getVolumePath(original));
    setNotice(`${original} has its earlier data again. The replaced data is kept in a separate volume.`);
  };
  const commands = [
    names.length > 0 && formatCommand("service stop", ...names),
    formatCommand("volume revert", copy.Name, "--node", copy.Hostname),
    names.length > 0 && formatCommand("service start", ...names),
  ];
  return (
    <Action
      label="Return to this data"
      icon={Undo2}
      variant="danger"
      stack={copy.Stack ?? ""}
      description={`Puts this data back into ${original} on ${copy.Hostname}, and keeps the present data in a separate volume.`}
      command={commands.filter(Boolean).join(" && ")}
      run={revert}
    >
      {names.length > 0 && (
        <Callout level="warning">
          All tasks of {names.join(", ")} stop, and then start again. Keep this page open until then.
        </Callout>
      )}
    </Action>
  );
}

const stopPollMs = 500;

async function waitUntilUnmounted(
  { NodeID }: VolumeCopy,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const copies = await callApi<readonly VolumeCopy[]>(`${volumesPath}?node=${NodeID}`, { signal });
    if (!copies.some(({ Name, Tasks }) => names.includes(Name) && Tasks.length > 0)) return;
    await wait(stopPollMs, signal);
  }
}

/** Resets all volumes of the member, so that it never starts with only some of them empty. */
function ResetDialog({ copy, onClose }: { readonly copy: VolumeCopy; readonly onClose: () => void }): ReactNode {
  const listPath = `${volumesPath}?node=${copy.NodeID}` as const;
  const { data, error } = useFetch<readonly VolumeCopy[]>(listPath);
  const taskIds = useState(() => copy.Tasks.map(({ ID }) => ID))[0];
  const volumes = data?.filter(
    ({ Name, Tasks, Content }) =>
      Tasks.length > 0 && Tasks.every(({ ID }) => taskIds.includes(ID)) && Content !== "remote" && !isHostPath(Name),
  );
  const names = volumes?.map(({ Name }) => Name) ?? [];
  const reset = async (signal: AbortSignal): Promise<void> => {
    for (const volume of volumes ?? []) await callApi(getCopyPath(volume, "/reset"), { method: "POST", signal });
    await waitUntilUnmounted(copy, names, signal);
    for (const volume of volumes ?? []) await sendChange(getCopyPath(volume), { method: "DELETE", signal });
  };
  return (
    <ActionDialog
      isIrreversible
      label="Reset this member"
      submitLabel="Reset"
      description="Stops this member of a replicated database, and starts it without data, so that it copies the data from the other members. The other members keep running. Keep this dialog open until the member has stopped."
      command={formatCommand("volume reset", ...names, "--node", copy.Hostname)}
      isSubmitDisabled={names.length === 0}
      run={reset}
      onClose={onClose}
    >
      {volumes === undefined ? (
        <LoadingOrError error={error} />
      ) : (
        <Callout level="blocked">
          All files of {names.join(", ")} on {copy.Hostname} are deleted permanently.
        </Callout>
      )}
    </ActionDialog>
  );
}
