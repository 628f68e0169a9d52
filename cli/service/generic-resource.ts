import type { GenericResource } from "../api/service-spec.ts";
import { keysGone } from "./removal.ts";

/** Applies --generic-resource-rm (by kind) and then --generic-resource-add. */
export function changedGeneric(
  before: readonly GenericResource[],
  add: readonly GenericResource[],
  remove: readonly string[],
): readonly GenericResource[] {
  const gone = keysGone("generic-resource-rm", remove, { had: before.map(kindOf), added: add.map(kindOf) });
  return add.reduce(
    withGeneric,
    before.filter((item) => !gone.includes(kindOf(item))),
  );
}

/**
 * Adds a resource request. A count replaces all requests of its kind. A name replaces a count, but is appended to other
 * names.
 */
function withGeneric(before: readonly GenericResource[], item: GenericResource): readonly GenericResource[] {
  const name = item.NamedResourceSpec?.Value;
  const isOther = ({ NamedResourceSpec: named }: GenericResource): boolean =>
    name !== undefined && named !== undefined && named.Value !== name;
  return [...before.filter((other) => kindOf(other) !== kindOf(item) || isOther(other)), item];
}

function kindOf({ DiscreteResourceSpec: discrete, NamedResourceSpec: named }: GenericResource): string {
  return discrete?.Kind ?? named?.Kind ?? "";
}
