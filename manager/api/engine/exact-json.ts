/** Transforms a field during parsing. Nested fields are transformed first. */
type Reviver = (key: string, value: unknown) => unknown;

/**
 * Parses an engine's JSON without losing precision. Docker clients read integers as 64-bit values, so integers above
 * 2^53 are kept as raw text, which `JSON.stringify` writes back exactly.
 */
export function parseJsonLossless(text: string, change: Reviver = (_, value) => value): unknown {
  const revive = (key: string, value: unknown, { source = "" }: { readonly source?: string }): unknown =>
    typeof value === "number" && !Number.isSafeInteger(value) ? rawJson(source) : change(key, value);
  return JSON.parse(text, revive as Reviver); // TypeScript's type definitions lack the reviver's third argument.
}

/** JSON.rawJSON is standard JavaScript, but is missing from TypeScript's type definitions. */
const { rawJSON: rawJson } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };
