import { byText } from "../text/words.ts";

const all = "ALL";
const reset = "RESET";

interface Capabilities {
  readonly add: readonly string[];
  readonly drop: readonly string[];
}

/**
 * Normalizes a new service's capabilities to sorted CAP_X names. A capability that is both added and dropped is added.
 * ALL replaces all other entries.
 */
export function effectiveCapabilities(add: readonly string[], drop: readonly string[]): Capabilities {
  const added = swallowed(normalized(add));
  const dropped = swallowed(normalized(drop)).filter((name) => !added.includes(name));
  return { add: sorted(added), drop: sorted(dropped) };
}

/**
 * Applies --cap-add and --cap-drop to existing capabilities. Dropping an added capability only cancels the addition,
 * and vice versa. RESET clears the existing list.
 */
export function updatedCapabilities(
  before: Capabilities,
  add: readonly string[],
  drop: readonly string[],
): Capabilities {
  const toAdd = normalized(add);
  const toDrop = normalized(drop);
  const added = new Set(toAdd.includes(reset) ? [] : normalized(before.add));
  const dropped = new Set(toDrop.includes(reset) ? [] : normalized(before.drop));
  for (const name of toDrop.filter((name) => name !== reset && !toAdd.includes(name))) {
    if (!added.delete(name)) dropped.add(name);
  }
  for (const name of toAdd.filter((name) => name !== reset)) if (!dropped.delete(name)) added.add(name);
  return { add: sorted(swallowed([...added])), drop: sorted(swallowed([...dropped])) };
}

function normalized(names: readonly string[]): readonly string[] {
  const upper = names.map((name) => name.trim().toUpperCase());
  return [
    ...new Set(upper.map((name) => (name === all || name === reset || name.startsWith("CAP_") ? name : `CAP_${name}`))),
  ];
}

function swallowed(names: readonly string[]): readonly string[] {
  return names.includes(all) ? [all] : names;
}

function sorted(names: readonly string[]): readonly string[] {
  return names.filter((name) => name !== reset).toSorted(byText);
}
