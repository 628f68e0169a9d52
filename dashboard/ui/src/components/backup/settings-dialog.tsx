import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import type { BackupMode, TargetSummary } from "../../../../../model/backup/api.ts";
import { dumpPresets } from "../../../../../model/backup/dump-presets.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { ActionDialog } from "../action.tsx";
import { LoadingOrError } from "../common.tsx";
import { PausedUpdateWarning, updateService } from "../service/service-update.tsx";
import { SelectField, TextAreaField, TextField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";
import { applyLabelChanges, type BackupSettings, getLabelChanges, readSettings } from "./labels.ts";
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
  const targets = useFetch<readonly TargetSummary[]>(`${backupsPath}/targets`);
  const [edits, setEdits] = useState<Partial<BackupSettings>>({});
  const labels = inspected?.Spec.Labels ?? {};
  const names = targets.data?.map(({ Name }) => Name) ?? [];
  const settings = { ...readSettings(labels), ...edits };
  const isLoaded = inspected !== undefined && targets.data !== undefined;
  const changes = isLoaded ? getLabelChanges(labels, settings) : [];
  const flags = changes.flatMap(([label, value]) =>
    value === undefined ? ["--label-rm", label] : ["--label-add", `${label}=${value}`],
  );
  const run = (signal: AbortSignal): Promise<void> =>
    updateService(service.id, ({ Labels }) => ({ Labels: applyLabelChanges(Labels, changes) }), signal);
  return (
    <ActionDialog
      label="Save"
      title={`Backup settings of ${service.name}`}
      description="Saves the settings as service labels. The tasks are not restarted."
      command={formatCommand("service update", ...flags, service.name)}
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
              The next deploy of the stack {service.stack} overwrites these settings, unless you also add them to its
              compose file under <code>x-skein.backup</code>.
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
        <TextField
          label="Schedule"
          {...bind("schedule")}
          placeholder="@daily"
          hint="A cron expression, such as 0 3 * * *. Enter off to back up only on request."
        />
        <TextField
          label="Retention"
          {...bind("keep")}
          placeholder="7d/4w/6m"
          hint="7d/4w/6m keeps 7 daily, 4 weekly and 6 monthly backups. Enter all to keep all backups."
        />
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
          <TextAreaField
            rows={2}
            required
            label="Dump command"
            placeholder="pg_dump -U postgres postgres"
            {...bind("command")}
            hint="Runs in the task's container, and writes the dump to standard output."
          />
          <TextAreaField
            rows={2}
            label="Restore command"
            placeholder="psql -U postgres -v ON_ERROR_STOP=1 postgres"
            {...bind("restoreCommand")}
            hint="Reads the dump from standard input. A dump cannot be restored without this command."
          />
        </>
      )}
      <details className="more-settings">
        <summary>More settings</summary>
        <div className="fields">
          <TextField
            label="Volumes"
            placeholder="All volumes of the service"
            {...bind("volumes")}
            hint="Volume names, separated by commas."
          />
          <TextField label="Time zone" placeholder="UTC" {...bind("timezone")} />
          <TextField
            label="Verification schedule"
            {...bind("verify")}
            placeholder="@weekly"
            hint="A cron expression for test restores of the newest backup, or off."
          />
          <TextAreaField
            rows={2}
            label="Verification command"
            {...bind("verifyCommand")}
            hint="Checks the restored data in a scratch container."
          />
          {(mode === "pause" || mode === "stop") && (
            <TextField label="Maximum downtime" placeholder="5m" {...bind("maxDowntime")} />
          )}
          <TextField
            label="Maximum age"
            {...bind("maxAge")}
            hint="A duration such as 36h. An alert fires if the last good backup is older than this."
          />
          <TextField label="Timeout" placeholder="12h" {...bind("timeout")} />
        </div>
      </details>
    </>
  );
}
