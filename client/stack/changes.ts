import type { Service } from "../../model/api/responses.ts";
import type { StackObjectChange, StackRevisionSpecs } from "../../model/stack/api.ts";
import { explainChange, hasSameMode } from "../compose/convert/change-details.ts";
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
      details: [...new Set([...(diff === undefined ? [] : explainChange(diff)), ...Details])],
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
    const diff = diffService(before && hasSameMode(before, after) ? before : undefined, after);
    return diff.effect === "keep" ? [] : [{ ...diff, kind: "service", name, details: explainChange(diff) }];
  });
}

export function formatChange({ effect, kind, name, details }: StackChange): string {
  return `${effect.padEnd(8)}${kind} ${name}${details.length > 0 ? `: ${shortenDigests(details.join(", "))}` : ""}`;
}
