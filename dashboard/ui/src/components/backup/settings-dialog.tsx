import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import type { BackupMode } from "../../../../../model/backup/api.ts";
import { dumpPresets } from "../../../../../model/backup/dump-presets.ts";
import { backupLabel } from "../../../../../model/labels/features/backups.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { ActionDialog } from "../action.tsx";
import { LoadingOrError } from "../common.tsx";
import { PausedUpdateWarning, updateService } from "../service/service-update.tsx";
import { SelectField, TextAreaField, TextField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";
import { describeLabelField } from "./label-field.ts";
import { applyLabelChanges, type BackupSettings, formatLabelChanges, getLabelChanges, readSettings } from "./labels.ts";
import { backupModeDescriptions } from "./run-actions.tsx";
import { backupsPath } from "./status.tsx";

const modeOptions: readonly { readonly value: BackupMode; readonly label: string }[] = [
  { value: "pause", label: "Pause the task" },
  { value: "stop", label: "Stop the task" },
  { value: "command", label: "Run a dump command" },
  { value: "live", label: "Copy while the task runs" },
];

/** No target can have this name. */
const offOption = "-";

/** Edits the `skein.backup.*` labels of a service. */
export function BackupSettingsDialog({
  service,
  onClose,
}: {
  readonly service: LiveService;
  readonly onClose: () => void;
}): ReactNode {
  const { data: inspected, error } = useFetch<Service>(`/services/${service.id}`);
  const targets = useFetch(`${backupsPath}/targets`);
  const [edits, setEdits] = useState<Partial<BackupSettings>>({});
  const labels = inspected?.Spec.Labels ?? {};
  const names = targets.data?.map(({ Name }) => Name) ?? [];
  const settings = { ...readSettings(labels), ...edits };
  const isLoaded = inspected !== undefined && targets.data !== undefined;
  const changes = isLoaded ? getLabelChanges(labels, settings) : [];
  const run = (signal: AbortSignal): Promise<void> =>
    updateService(service.id, ({ Labels }) => ({ Labels: applyLabelChanges(Labels, changes) }), signal);
  return (
    <ActionDialog
      label="Save"
      title={`Backup settings of ${service.name}`}
      description="Saves the settings as service labels. The tasks are not restarted."
      command={formatCommand("service update", ...formatLabelChanges(changes), service.name)}
      isSubmitDisabled={changes.length === 0}
      run={run}
      onClose={onClose}
    >
      {!isLoaded && <LoadingOrError error={error || targets.error} />}
      {isLoaded && names.length === 0 && settings.to === "" && (
        <p className="error warning">
          The cluster has no backup target yet. An admin can add a target on the{" "}
          <Link href="/backups">Backups page</Link>.
        </p>
      )}
      {isLoaded && (names.length > 0 || settings.to !== "") && (
        <>
          <SettingFields
            settings={settings}
            targets={names}
            defaultTarget={targets.data?.find(({ Default }) => Default)?.Name}
            update={(part) => setEdits({ ...edits, ...part })}
          />
          {service.stack !== "" && (
            <p className="error warning">
              To keep these settings in the next deploy of the stack {service.stack}, also add them to its compose file
              under <code>x-skein.backup</code>.
            </p>
          )}
        </>
      )}
      <PausedUpdateWarning service={service} />
    </ActionDialog>
  );
}

interface SettingFieldsProps {
  readonly settings: BackupSettings;
  readonly targets: readonly string[];
  readonly defaultTarget: string | undefined;
  readonly update: (part: Partial<BackupSettings>) => void;
}

/** The commands use text areas, because a single-line input would drop the line breaks of a script. */
function SettingFields({ settings, targets, defaultTarget, update }: SettingFieldsProps): ReactNode {
  const { off, to, mode } = settings;
  const bind = (key: Exclude<keyof BackupSettings, "mode">) => ({
    ...describeLabelField(backupLabel[key]),
    value: settings[key],
    set: (value: string) => update({ [key]: value }),
  });
  const options = [...new Set([...targets, to])].filter((name) => name !== "");
  const target = (
    <SelectField
      label="Target"
      value={off === "" ? to : offOption}
      set={(value) => update(value === offOption ? { off: "off" } : { off: "", to: value })}
      options={[
        { value: "", label: `Default (${defaultTarget ?? "none yet"})` },
        ...options,
        { value: offOption, label: "None (turn backups off)" },
      ]}
    />
  );
  if (off !== "")
    return (
      <>
        {target}
        <p className="soft">No new backups will be made. Existing backups are kept in the target.</p>
      </>
    );
  return (
    <>
      {target}
      <div className="columns">
        <TextField label="Schedule" {...bind("schedule")} />
        <TextField label="Retention" {...bind("keep")} />
      </div>
      <SelectField
        label="Consistency mode"
        value={mode}
        set={(value) => update({ mode: value })}
        options={modeOptions}
        hint={backupModeDescriptions[mode]}
      />
      {mode === "command" && (
        <SelectField
          label="Database"
          value={settings.dump}
          set={(dump) => update({ dump, restoreCommand: "" })}
          options={[...dumpPresets.keys(), { value: "", label: "Other (enter the commands)" }]}
        />
      )}
      {mode === "command" && settings.dump === "" && (
        <>
          <TextAreaField rows={2} required label="Dump command" {...bind("command")} />
          <TextAreaField rows={2} label="Restore command" {...bind("restoreCommand")} />
        </>
      )}
      <details className="more-settings">
        <summary>More settings</summary>
        <div className="fields">
          <TextField label="Volumes" {...bind("volumes")} />
          <TextField label="Time zone" {...bind("timezone")} />
          <TextField label="Verification schedule" {...bind("verify")} />
          <TextAreaField rows={2} label="Verification command" {...bind("verifyCommand")} />
          {(mode === "pause" || mode === "stop") && <TextField label="Maximum downtime" {...bind("maxDowntime")} />}
          <TextField label="Maximum age" {...bind("maxAge")} />
          <TextField label="Timeout" {...bind("timeout")} />
        </div>
      </details>
    </>
  );
}
