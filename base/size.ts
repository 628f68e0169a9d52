import { parserLimits } from "./parser-limits.ts";

const exponentByUnit: Readonly<Record<string, number>> = { "": 0, b: 0, k: 1, m: 2, g: 3, t: 4, p: 5 };

/**
 * Parses a binary size to bytes: "64m" and "64MiB" are 67108864. Returns undefined if the size is invalid or at least
 * 2^63.
 */
export function parseSize(text: string): number | undefined {
  if (text.length > parserLimits.quantityLengthMax) return undefined;
  const [, count, unit] = /^(\d+(?:\.\d+)?) ?([kmgtp]?)(?:i?b)?$/i.exec(text.trim()) ?? [];
  const power = exponentByUnit[(unit ?? "").toLowerCase()];
  if (count === undefined || power === undefined) return undefined;
  const bytes = Math.trunc(Number(count) * 1_024 ** power);
  return bytes < 2 ** 63 ? bytes : undefined;
}
