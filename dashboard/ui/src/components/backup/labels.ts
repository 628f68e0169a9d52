import type { BackupMode } from "../../../../../model/backup/api.ts";
import { backupLabel } from "../../../../../model/backup/policy.ts";
import type { Labels } from "../../../../../model/cluster/meta.ts";

type Key = keyof typeof backupLabel;
// The cast is safe, because `backupLabel` has exactly these keys.
const keys = Object.keys(backupLabel) as readonly Key[];

/** The values of the form. An empty string stands for a label that is not set. */
export type BackupSettings = Readonly<Record<Exclude<Key, "mode">, string>> & { readonly mode: BackupMode };

/** Labels with their new values. Undefined removes a label. */
type LabelChanges = readonly (readonly [label: string, value: string | undefined])[];

/** A service without backups starts with daily backups to the default target. */
export function readSettings(labels: Labels, defaultTarget: string): BackupSettings {
  const values = Object.fromEntries(keys.map((key) => [key, labels[backupLabel[key]] ?? ""]));
  const defaults = values["to"] === "" && { to: defaultTarget, schedule: "@daily", keep: "7d/4w/6m" };
  // The cast is safe, because every key has a value, and the managers have validated the mode.
  return { ...values, ...defaults, mode: values["mode"] || getDefaultMode(values["command"]) } as BackupSettings;
}

function getDefaultMode(command = ""): BackupMode {
  return command === "" ? "pause" : "command";
}

/** Compares the settings with the labels. Settings that the selected mode rejects are removed. The restore command
 * is kept, because earlier dumps cannot be restored without it. */
export function getLabelChanges(labels: Labels, settings: BackupSettings): LabelChanges {
  const { mode } = settings;
  const isDump = mode === "command";
  const command = isDump ? settings.command : "";
  const wanted: Readonly<Record<Key, string>> = {
    ...settings,
    command,
    mode: mode === getDefaultMode(command) && !(backupLabel.mode in labels) ? "" : mode,
    maxDowntime: isDump || mode === "live" ? "" : settings.maxDowntime,
  };
  return keys.flatMap((key) => {
    const label = backupLabel[key];
    const value = settings.to === "" || wanted[key].trim() === "" ? undefined : wanted[key];
    return value === labels[label] ? [] : [[label, value] as const];
  });
}

export function applyLabelChanges(labels: Labels, changes: LabelChanges): Labels {
  const entries = [...new Map([...Object.entries(labels), ...changes])];
  return Object.fromEntries(entries.flatMap(([label, value]) => (value === undefined ? [] : [[label, value]])));
}
