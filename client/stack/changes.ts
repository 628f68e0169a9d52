import type { Service } from "../../model/api/responses.ts";
import type { StackObjectChange } from "../../model/stack/api.ts";
import { diffService, type ServiceChange } from "../compose/convert/service-diff.ts";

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
  return changes.map(({ Kind: kind, Name: name, Effect: effect, Details, Spec: spec }) => {
    const before = existing.find(({ Spec }) => Spec.Name === name);
    const diff = spec === undefined || effect === "keep" ? undefined : diffService(before?.Spec, spec);
    // The managers report every new task version as a restart, but tasks adopt new ports or constraints in place.
    const isInPlace = diff?.effect === "change" && before?.UpdateStatus?.State.endsWith("completed") !== false;
    return {
      ...diff,
      kind,
      name,
      effect: isInPlace ? "change" : effect,
      details: [...new Set([...(diff?.details ?? []), ...Details])],
    };
  });
}

export function formatChange({ effect, kind, name, details }: StackChange): string {
  return `${effect.padEnd(8)}${kind} ${name}${details.length > 0 ? `: ${details.join(", ")}` : ""}`;
}
