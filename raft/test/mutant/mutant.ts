import { assert } from "../../core/assert.ts";

/** A deliberate bug that is patched into the source at load time. The files on disk are not changed. */
export interface Mutant {
  readonly name: string;
  /** Describes the real-world mistake that the mutant simulates, and the resulting failure. */
  readonly description: string;
  /** A path relative to the package. */
  readonly file: string;
  /** The exact text to replace, which must occur once in the file. */
  readonly find: string;
  readonly replace: string;
}

/** Returns the source with the mutant applied. */
export function applyMutant(mutant: Mutant, source: string): string {
  const parts = source.split(mutant.find);
  assert(
    parts.length === 2,
    `${mutant.name}: the text to replace occurs ${parts.length - 1} times in ${mutant.file}, expected once`,
  );
  return parts.join(mutant.replace);
}
