import { CliFailure } from "../failure.ts";
import { commaFields, cut } from "../text/words.ts";
import type { UpdateValues } from "./flags.ts";

type RemovalFlag = Extract<keyof UpdateValues, `${string}-rm`>;

/** A command's --X-rm flags, and a callback to warn when a value matches nothing. */
export interface Removals {
  readonly values: Pick<UpdateValues, RemovalFlag>;
  readonly warn: (text: string) => void;
}

interface Naming<Item> {
  /** Predicates that test whether a flag value refers to an item. The first predicate that matches any item is used. */
  readonly ways: readonly ((item: Item, value: string) => boolean)[];
  /** Formats an item for messages. */
  readonly text: (item: Item) => string;
}

const shownMax = 20;

/**
 * Returns the items that `flag` does not remove. An unmatched value is only a warning, because the docker CLI exits
 * with 0 and scripts rely on that.
 */
export function without<Item>(
  had: readonly Item[],
  flag: RemovalFlag,
  { values, warn }: Removals,
  { ways, text }: Naming<Item>,
): readonly Item[] {
  const gone = new Set<Item>();
  const meant = (value: string): readonly Item[] =>
    ways.map((way) => had.filter((item) => way(item, value))).find((found) => found.length > 0) ?? [];
  const take = (value: string): void => {
    const found = meant(value);
    if (found.length === 0) warn(unmatched(flag, value, had.map(text)));
    for (const item of found) gone.add(item);
  };
  for (const value of values[flag])
    for (const single of meant(value).length > 0 ? [value] : singles(value)) take(single);
  return had.filter((item) => !gone.has(item));
}

/**
 * Returns the keys that `flag` removes. Like the docker CLI, fails on a missing key unless the same command adds it.
 */
export function keysGone(
  flag: string,
  given: readonly string[],
  { had, added }: { readonly had: readonly string[]; readonly added: readonly string[] },
): readonly string[] {
  const known = new Set([...had, ...added]);
  const keys = given.flatMap((value) => (known.has(value) ? [value] : singles(value)));
  const missing = keys.find((key) => !known.has(key));
  if (missing !== undefined) throw new CliFailure(unmatched(flag, missing, had));
  return keys;
}

/** Splits "a,b" into "a" and "b". A value that contains "=" is a single item with options. */
export function singles(value: string): readonly string[] {
  return value.includes("=") ? [value] : value.split(",");
}

const sources = ["source", "src"];
const targets = ["target", "dst", "destination"];

/**
 * Whether a value in --X-add syntax, such as "source=data,target=/data", refers to this item. Other options in the
 * value are ignored.
 */
export function isWritten(
  value: string,
  { source, target }: { readonly source: string; readonly target: string },
): boolean {
  if (!value.includes("=")) return false;
  const fields = commaFields(value).map((field) => cut(field, "="));
  const said = fields.filter(({ key }) => sources.includes(key) || targets.includes(key));
  return said.length > 0 && said.every((field) => field.value === (sources.includes(field.key) ? source : target));
}

/** Formats the warning for an unmatched value, listing the current values. */
export function unmatched(flag: string, value: string, there: readonly string[]): string {
  const known = [...new Set(there)];
  const more = known.length > shownMax ? ` and ${known.length - shownMax} more` : "";
  const rest = known.length === 0 ? "none" : `${known.slice(0, shownMax).join(", ")}${more}`;
  return `--${flag} ${value} matches nothing (current values: ${rest})`;
}
