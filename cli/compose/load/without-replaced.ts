import type { Compose } from "../schema/compose-file.ts";
import { getCanonicalPath } from "../schema/shorthand-keys.ts";
import type { Path } from "../source-location.ts";
import { withoutValueAt } from "../tree.ts";

/** Removes from the earlier files' result the values that a later file overrides or resets. */
export function withoutReplaced(earlier: Compose, replaced: readonly Path[]): Compose {
  const kept = replaced.map((path) =>
    path[0] === "services" ? [...path.slice(0, 2), ...getCanonicalPath(path.slice(2))] : path,
  );
  return kept.reduce(withoutValueAt<Compose>, earlier);
}
