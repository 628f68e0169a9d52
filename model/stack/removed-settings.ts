import type { Labels } from "../cluster/meta.ts";
import { parseStoredRoutes } from "../http/route.ts";
import { probeLabels } from "../labels/checks.ts";

const settingsByLabel = {
  // The default target may take over the backups.
  "skein.backup.to": "own backup target",
  "skein.standby": "standby copies",
  "skein.release.command": "release command",
  ...Object.fromEntries(probeLabels.map((label) => [label, `${label.split(".")[1]} check`])),
};

/** Names the routes, backups, standby copies, checks and release command that a service loses if its labels are replaced. */
export function listRemovedSettings(before: Labels, after: Labels): readonly string[] {
  const kept = new Set(listSettings(after));
  if (before["skein.standby"] === "off") kept.add(settingsByLabel["skein.standby"]);
  return listSettings(before).filter((setting) => !kept.has(setting));
}

export function listSettings(labels: Labels): readonly string[] {
  return [
    ...parseStoredRoutes(labels).flatMap(({ hosts, path }) =>
      hosts.map((host) => `route ${host}${path === "/" ? "" : path}`),
    ),
    ...Object.entries(settingsByLabel).flatMap(([label, setting]) => (labels[label] === undefined ? [] : [setting])),
  ];
}
