import { CliFailure } from "../failure.ts";

/** Splits text into arguments like a POSIX shell. Handles quotes and backslashes, but performs no expansion. */
export function shellWords(text: string): readonly string[] {
  const words: string[] = [];
  let word: string | undefined;
  let rest = text;
  while (rest !== "") {
    const token = /^(?:(\s+)|(#.*)|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|\\([\s\S])|([^\s'"\\]+))/.exec(rest);
    if (token === null) throw new CliFailure(`unterminated quote or escape in: ${text}`);
    const [all, space, comment, single, double, escaped, plain] = token;
    rest = rest.slice(all.length);
    if (comment !== undefined && word === undefined) rest = rest.replace(/^.*\n?/, "");
    else if (space !== undefined) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else word = (word ?? "") + (single ?? double?.replace(/\\(["\\$`])/g, "$1") ?? escaped ?? plain ?? comment ?? "");
  }
  return word === undefined ? words : [...words, word];
}

/** Splits a CSV line into fields. A double-quoted field may contain commas. */
export function commaFields(text: string): readonly string[] {
  const fields: string[] = [];
  let rest = text;
  for (;;) {
    const [all = "", quoted, plain = ""] = /^(?:"((?:[^"]|"")*)"|([^,]*))/.exec(rest) ?? [];
    fields.push(quoted?.replaceAll('""', '"') ?? plain);
    rest = rest.slice(all.length);
    if (rest === "") return fields;
    if (!rest.startsWith(",")) throw new CliFailure(`unexpected characters after a quoted field in: ${text}`);
    rest = rest.slice(1);
  }
}

/** Splits "key=value" at the first separator. `value` is undefined if there is no separator. */
export function cut(text: string, separator: string): { readonly key: string; readonly value: string | undefined } {
  const at = text.indexOf(separator);
  if (at < 0) return { key: text, value: undefined };
  return { key: text.slice(0, at), value: text.slice(at + separator.length) };
}

/** Parses "key=value" strings into a map. A missing value is empty, and the last duplicate key wins. */
export function pairs(lines: readonly string[]): Readonly<Record<string, string>> {
  return Object.fromEntries(lines.map((line) => cut(line, "=")).map(({ key, value }) => [key, value ?? ""]));
}

/** Returns `{ [key]: value }`, or `{}` if the value is undefined. For optional request fields. */
export function withKey<Key extends string, Value>(
  key: Key,
  value: Value | undefined,
): { readonly [Name in Key]?: Value } {
  return value === undefined ? {} : ({ [key]: value } as { readonly [Name in Key]?: Value }); // TypeScript widens a computed key to string.
}

/**
 * Compares strings in natural order, so that web.2 sorts before web.10. Avoids Intl.Collator, which takes longer to
 * load than the rest of a list command.
 */
export function naturalOrder(left: string, right: string): number {
  // The parts at odd indexes are numbers.
  const [ofLeft, ofRight] = [left.split(/(\d+)/), right.split(/(\d+)/)];
  for (const [place, part] of ofLeft.entries()) {
    const other = ofRight[place];
    if (other === undefined) return 1;
    const order = place % 2 === 1 ? byNumber(part, other) : byText(part, other);
    if (order !== 0) return order;
  }
  return ofLeft.length - ofRight.length || byText(left, right);
}

/** Compares digit strings of any length numerically. */
function byNumber(left: string, right: string): number {
  const [ofLeft, ofRight] = [left.replace(/^0+/, ""), right.replace(/^0+/, "")];
  return ofLeft.length - ofRight.length || byText(ofLeft, ofRight);
}

/** Compares strings by code unit, like Go's sort.Strings. */
export function byText(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Returns the known word closest to a misspelled `word`, if any is close enough. */
export function nearest(word: string, known: Iterable<string>): string | undefined {
  const reach = Math.max(1, Math.floor(word.length / 3));
  const ranked = [...known]
    .filter((candidate) => Math.abs(candidate.length - word.length) <= reach)
    .map((candidate) => ({ candidate, distance: distance(word, candidate) }))
    .filter((entry) => entry.distance <= reach)
    .sort((left, right) => left.distance - right.distance || byText(left.candidate, right.candidate));
  return ranked[0]?.candidate;
}

/** Computes the edit distance, counting insertions, deletions, substitutions and adjacent transpositions. */
function distance(left: string, right: string): number {
  const rows: number[][] = [[...Array(right.length + 1).keys()]];
  for (let row = 1; row <= left.length; row += 1) {
    const line = [row];
    for (let column = 1; column <= right.length; column += 1) {
      const same = left[row - 1] === right[column - 1];
      const above = rows[row - 1] ?? [];
      const options = [
        (above[column] ?? 0) + 1,
        (line[column - 1] ?? 0) + 1,
        (above[column - 1] ?? 0) + (same ? 0 : 1),
      ];
      const swapped = left[row - 1] === right[column - 2] && left[row - 2] === right[column - 1];
      if (swapped) options.push((rows[row - 2]?.[column - 2] ?? 0) + 1);
      line.push(Math.min(...options));
    }
    rows.push(line);
  }
  return rows[left.length]?.[right.length] ?? 0;
}
