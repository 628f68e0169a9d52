/**
 * The seeds of `e2e:differential`. `generator/sequence.test.ts` checks that they cover every kind of object and command.
 */
export const quickSeeds: readonly number[] = [9, 12, 17];

/** The seeds of `differential.long.ts`, unless the SEEDS environment variable overrides them. */
export const longSeeds = "1-20";

/** Parses a list of seeds and ranges, such as `7,20-29`. */
export function parseSeeds(text: string): readonly number[] {
  return text.split(",").flatMap((part) => {
    const [, first, last = first] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(part) ?? [];
    const count = Number(last) - Number(first) + 1;
    if (!(count > 0)) throw new Error(`invalid SEEDS "${text}": use numbers and ranges, such as 7,20-29`);
    return Array.from({ length: count }, (_, index) => Number(first) + index);
  });
}
