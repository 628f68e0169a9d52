import type { BackupMode } from "../../../../../model/backup/api.ts";
import type { Labels } from "../../../../../model/cluster/meta.ts";
import { backupLabel } from "../../../../../model/labels/features/backups.ts";

type Key = keyof typeof backupLabel;
// The cast is safe, because `backupLabel` has exactly these keys.
const keys = Object.keys(backupLabel) as readonly Key[];

/** The values of the form. An empty string means that the label is not set. */
export type BackupSettings = Readonly<Record<Exclude<Key, "mode">, string>> & { readonly mode: BackupMode };

/** Pairs of a label and its new value. The value undefined removes the label. */
type LabelChanges = readonly (readonly [label: string, value: string | undefined])[];

export function readSettings(labels: Labels): BackupSettings {
  const values = Object.fromEntries(keys.map((key) => [key, labels[backupLabel[key]] ?? ""]));
  // The cast is safe, because every key has a value, and the managers have validated the mode.
  return { ...values, mode: values["mode"] || getDefaultMode(values["command"] || values["dump"]) } as BackupSettings;
}

function getDefaultMode(command = ""): BackupMode {
  return command === "" ? "pause" : "command";
}

/**
 * Returns the label changes that are needed to apply the settings. Settings that are invalid in the selected mode are
 * removed. The restore command is kept in every mode, because it is needed to restore earlier dumps.
 */
export function getLabelChanges(labels: Labels, settings: BackupSettings): LabelChanges {
  const { mode } = settings;
  const isDump = mode === "command";
  const dump = isDump ? settings.dump : "";
  const command = isDump && dump === "" ? settings.command : "";
  const desiredValues: Readonly<Record<Key, string>> = {
    ...settings,
    dump,
    command,
    mode: mode === getDefaultMode(command || dump) && !(backupLabel.mode in labels) ? "" : mode,
    maxDowntime: isDump || mode === "live" ? "" : settings.maxDowntime,
  };
  return keys.flatMap((key) => {
    const label = backupLabel[key];
    const value = desiredValues[key].trim() === "" ? undefined : desiredValues[key];
    return value === labels[label] ? [] : [[label, value] as const];
  });
}

export function applyLabelChanges(labels: Labels, changes: LabelChanges): Labels {
  const entries = [...new Map([...Object.entries(labels), ...changes])];
  return Object.fromEntries(entries.flatMap(([label, value]) => (value === undefined ? [] : [[label, value]])));
}

/** Returns the flags of `skein service update` that make these changes. */
export function formatLabelChanges(changes: LabelChanges): readonly string[] {
  return changes.flatMap(([label, value]) =>
    value === undefined ? ["--label-rm", label] : ["--label-add", `${label}=${value}`],
  );
}
