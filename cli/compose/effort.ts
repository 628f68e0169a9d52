import { CliFailure } from "../failure.ts";

/**
 * The remaining work allowed for parsing a stack's files, in characters. Includes, anchors and variables can expand a
 * tiny file into a huge document.
 */
export interface Effort {
  left: number;
}

/** Even a stack with thousands of services uses only a tenth of this budget. */
const effortMax = 100_000_000;

export function newEffort(): Effort {
  return { left: effortMax };
}

/** Aborts parsing of all files, unlike an error in a single value. */
export class TooMuch extends CliFailure {}

export function spend(effort: Effort, characters: number): void {
  effort.left -= characters;
  if (effort.left < 0)
    throw new TooMuch(
      "the compose files are too large after expanding includes, extends, anchors and variables: deploy fewer files at a time",
    );
}
