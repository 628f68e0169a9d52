import { imageLabel } from "../../../model/service/compose-origin.ts";
import { getMode } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { listRemovedSettings } from "../../../model/stack/removed-settings.ts";
import type { ServiceChange } from "./service-diff.ts";

type LabeledSpec = Pick<ServiceSpec, "Labels">;

function listLostSettings(before: LabeledSpec | undefined, after: LabeledSpec): readonly string[] {
  return listRemovedSettings(before?.Labels ?? {}, after.Labels);
}

export function hasSameMode(left: ServiceSpec, right: ServiceSpec): boolean {
  return getMode(left.Mode).kind === getMode(right.Mode).kind;
}

/** Names the labels and mounts that differ. */
export function explainChange({ details, before, after }: ServiceChange): readonly string[] {
  if (before === undefined || after === undefined) return details;
  const labels = Object.keys({ ...before.Labels, ...after.Labels })
    .filter((label) => label !== imageLabel && before.Labels[label] !== after.Labels[label])
    .sort();
  const [old, updated] = [listMountSources(before), listMountSources(after)];
  const mounts = [...new Set([...old.keys(), ...updated.keys()])]
    .filter((target) => old.get(target) !== updated.get(target))
    .map((target) => `mount ${target} ${old.get(target) ?? "none"} → ${updated.get(target) ?? "none"}`);
  return [
    ...details.flatMap((detail) => {
      if (detail === "labels") return [["labels", ...labels].join(" ")];
      return detail === "mounts" && mounts.length > 0 ? mounts : [detail];
    }),
    ...listLostSettings(before, after).map((setting) => `removes ${setting}`),
  ];
}

function listMountSources({ TaskTemplate }: ServiceSpec): ReadonlyMap<string, string> {
  const { Mounts = [] } = TaskTemplate.ContainerSpec;
  return new Map(
    Mounts.map(({ Target, Source, Type, ReadOnly }) => [Target, `${Source || Type}${ReadOnly ? ":ro" : ""}`]),
  );
}
