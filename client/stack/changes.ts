import type { Service } from "../../model/api/responses.ts";
import { imageLabel } from "../../model/service/compose-origin.ts";
import { getMode } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import type { StackObjectChange, StackRevisionSpecs } from "../../model/stack/api.ts";
import { listRemovedSettings } from "../../model/stack/removed-settings.ts";
import { diffService, type ServiceChange } from "../compose/convert/service-diff.ts";
import { shortenDigests } from "../text/image.ts";

/** The change that a deploy or rollback would make to one object. */
export interface StackChange extends Omit<ServiceChange, "effect"> {
  readonly kind: StackObjectChange["Kind"];
  readonly name: string;
  readonly effect: StackObjectChange["Effect"];
}

/** Adds the differences between the specs to the result of a dry run. */
export function toStackChanges(
  changes: readonly StackObjectChange[],
  existing: readonly Service[],
): readonly StackChange[] {
  const existingByName = new Map(existing.map((service) => [service.Spec.Name, service]));
  return changes.map(({ Kind: kind, Name: name, Effect: effect, Details, Spec: spec }) => {
    const before = existingByName.get(name);
    const diff = spec === undefined || effect === "keep" ? undefined : diffService(before?.Spec, spec);
    // The managers report every new task version as a restart, but tasks adopt new ports or constraints in place.
    const isInPlace = diff?.effect === "change" && before?.UpdateStatus?.State.endsWith("completed") !== false;
    return {
      ...diff,
      kind,
      name,
      effect: isInPlace ? "change" : effect,
      details: [...new Set([...(diff === undefined ? [] : explain(diff)), ...Details])],
    };
  });
}

/** Lists the services that differ between two stored revisions. */
export function compareRevisions(from: StackRevisionSpecs, to: StackRevisionSpecs): readonly StackChange[] {
  const [old, updated] = [from, to].map(({ Services }) => new Map(Services.map(({ Spec }) => [Spec.Name, Spec])));
  const names = new Set([...to.Services, ...from.Services].map(({ Spec }) => Spec.Name));
  return [...names].flatMap((name): readonly StackChange[] => {
    const [before, after] = [old?.get(name), updated?.get(name)];
    if (after === undefined) return [{ kind: "service", name, effect: "remove", details: [] }];
    // A service gets another mode only if it is removed first.
    const diff = diffService(
      before && getMode(before.Mode).kind === getMode(after.Mode).kind ? before : undefined,
      after,
    );
    return diff.effect === "keep" ? [] : [{ ...diff, kind: "service", name, details: explain(diff) }];
  });
}

/** Names the labels and mounts that differ. */
function explain({ details, before, after }: ServiceChange): readonly string[] {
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
    ...listRemovedSettings(before.Labels, after.Labels).map((setting) => `removes ${setting}`),
  ];
}

function listMountSources({ TaskTemplate }: ServiceSpec): ReadonlyMap<string, string> {
  const { Mounts = [] } = TaskTemplate.ContainerSpec;
  return new Map(
    Mounts.map(({ Target, Source, Type, ReadOnly }) => [Target, `${Source || Type}${ReadOnly ? ":ro" : ""}`]),
  );
}

export function formatChange({ effect, kind, name, details }: StackChange): string {
  return `${effect.padEnd(8)}${kind} ${name}${details.length > 0 ? `: ${shortenDigests(details.join(", "))}` : ""}`;
}
