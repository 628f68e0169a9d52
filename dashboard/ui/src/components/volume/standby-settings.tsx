import { type ReactNode, useState } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import { standbyLabels } from "../../../../../model/labels/features/standby.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { ActionDialog } from "../action.tsx";
import { describeLabelField } from "../backup/label-field.ts";
import { applyLabelChanges, formatLabelChanges } from "../backup/labels.ts";
import { LoadingOrError } from "../common.tsx";
import { PausedUpdateWarning, updateService } from "../service/service-update.tsx";
import { SelectField, TextField } from "../ui/form.tsx";
import { formatCommand } from "./shared.tsx";

const modes = [
  { value: "pause", label: "On: pause the task briefly for each refresh" },
  { value: "live", label: "On: copy while the task runs" },
  { value: "off", label: "Off" },
];
const modeHints: Readonly<Record<string, string>> = {
  pause: "Each copy is consistent, so this is safe for databases.",
  live: "Files that change during a refresh may be inconsistent. Do not use this for a database.",
  off: "If the node fails, the service waits for it, or needs a backup.",
};

/** Edits the `skein.standby` labels of a service. */
export function StandbySettingsDialog(props: {
  readonly service: LiveService;
  readonly onClose: () => void;
}): ReactNode {
  const { service, onClose } = props;
  const { data, error } = useFetch<Service>(`/services/${service.id}`);
  const labels = data?.Spec.Labels ?? {};
  const [edits, setEdits] = useState<{ readonly mode?: string; readonly every?: string }>({});
  const stored = labels[standbyLabels.every] ?? "off";
  const { mode = labels[standbyLabels.mode] ?? "pause", every = stored === "off" ? "1m" : stored } = edits;
  const desired = {
    [standbyLabels.every]: mode === "off" ? "off" : every.trim(),
    ...(mode === "live" && { [standbyLabels.mode]: mode, [standbyLabels.maxPause]: undefined }),
    ...(mode === "pause" && labels[standbyLabels.mode] === "live" && { [standbyLabels.mode]: undefined }),
  };
  const changes = Object.entries(desired).filter(([label, value]) => data !== undefined && labels[label] !== value);
  return (
    <ActionDialog
      label="Save"
      title={`Standby copy of ${service.name}`}
      description="Keeps a recent copy of the volumes on another node, so that the service can fail over if its node is lost. The tasks are not restarted."
      command={formatCommand("service update", ...formatLabelChanges(changes), service.name)}
      isSubmitDisabled={changes.length === 0}
      run={(signal) =>
        updateService(service.id, ({ Labels }) => ({ Labels: applyLabelChanges(Labels, changes) }), signal)
      }
      onClose={onClose}
    >
      {data === undefined ? (
        <LoadingOrError error={error} />
      ) : (
        <SelectField
          label="Standby copy"
          options={modes}
          rejects={/skein\.standby\.mode|live standby copy/}
          hint={modeHints[mode]}
          value={mode}
          set={(value) => setEdits({ ...edits, mode: value })}
        />
      )}
      {data !== undefined && mode !== "off" && (
        <TextField
          required
          label="Refresh interval"
          {...describeLabelField(standbyLabels.every)}
          placeholder={undefined}
          value={every}
          set={(value) => setEdits({ ...edits, every: value })}
        />
      )}
      {service.stack !== "" && (
        <p className="error warning">
          To keep this setting in the next deploy of the stack {service.stack}, also add it to the compose file as{" "}
          <code>x-skein.standby</code>.
        </p>
      )}
      <PausedUpdateWarning service={service} />
    </ActionDialog>
  );
}
