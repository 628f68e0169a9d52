import { compareStrings } from "../../text/strings.ts";

const all = "ALL";
const reset = "RESET";

interface Capabilities {
  readonly add: readonly string[];
  readonly drop: readonly string[];
}

/**
 * Normalizes a new service's capabilities to sorted CAP_X names. If a capability is in both lists, the add list wins.
 * If a list contains ALL, the other entries of that list are removed.
 */
export function resolveCapabilities(add: readonly string[], drop: readonly string[]): Capabilities {
  const added = collapseIfContainsAll(normalizeNames(add));
  const droppedCapabilities = collapseIfContainsAll(normalizeNames(drop)).filter((name) => !added.includes(name));
  return { add: sortNames(added), drop: sortNames(droppedCapabilities) };
}

/**
 * Applies --cap-add and --cap-drop to existing capabilities. If the user drops a capability that was added earlier, it
 * is only removed from the add list. If the user adds a capability that was dropped earlier, it is only removed from
 * the drop list. RESET clears the existing list.
 */
export function updateCapabilities(
  before: Capabilities,
  add: readonly string[],
  drop: readonly string[],
): Capabilities {
  const toAdd = normalizeNames(add);
  const toDrop = normalizeNames(drop);
  const added = new Set(toAdd.includes(reset) ? [] : normalizeNames(before.add));
  const droppedCapabilities = new Set(toDrop.includes(reset) ? [] : normalizeNames(before.drop));
  for (const name of toDrop.filter((name) => name !== reset && !toAdd.includes(name))) {
    if (!added.delete(name)) droppedCapabilities.add(name);
  }
  for (const name of toAdd.filter((name) => name !== reset)) if (!droppedCapabilities.delete(name)) added.add(name);
  return {
    add: sortNames(collapseIfContainsAll([...added])),
    drop: sortNames(collapseIfContainsAll([...droppedCapabilities])),
  };
}

function normalizeNames(names: readonly string[]): readonly string[] {
  const upperCaseNames = names.map((name) => name.trim().toUpperCase());
  return [
    ...new Set(
      upperCaseNames.map((name) => (name === all || name === reset || name.startsWith("CAP_") ? name : `CAP_${name}`)),
    ),
  ];
}

function collapseIfContainsAll(names: readonly string[]): readonly string[] {
  return names.includes(all) ? [all] : names;
}

function sortNames(names: readonly string[]): readonly string[] {
  return names.filter((name) => name !== reset).toSorted(compareStrings);
}
