import { CliError } from "../../error.ts";
import type { LoadContext, Variables } from "../source-location.ts";
import { expandVariables } from "./interpolate.ts";
import { consumeBudget, type ParseBudget } from "./parse-budget.ts";

export interface DotenvFile {
  /** The file name shown in messages. */
  readonly name: string;
  readonly text: string;
}

/**
 * Parses a `.env` file, which consists of KEY=VALUE lines with an optional `export` prefix. Strips quotes, and skips
 * comments and blank lines. Quoted values may span lines. Unless a value is single-quoted, it may refer to the caller's
 * environment variables and to variables from earlier lines.
 */
export function parseDotenv(
  files: readonly DotenvFile[],
  {
    variables,
    warnings,
    budget,
    envFileFormat,
  }: Pick<LoadContext, "envFileFormat"> & {
    readonly variables: Variables;
    readonly warnings: string[];
    readonly budget: ParseBudget;
  },
  earlier: Variables = {},
): Readonly<Record<string, string>> {
  const parsedVariables = new Map<string, string>();
  const knownVariables: Record<string, string | undefined> = { ...earlier, ...variables };
  for (const { key, raw, quoted: quotedValue, position } of files.flatMap((file) => parseAssignments(file, budget))) {
    if (raw === undefined) {
      const inherited = Object.hasOwn(knownVariables, key) ? knownVariables[key] : undefined;
      if (inherited !== undefined) parsedVariables.set(key, inherited);
      continue;
    }
    const report = {
      fail: (message: string) => failAt(position, message),
      warn: (message: string) => void warnings.push(`${position}: ${message} Use single quotes to keep a literal $.`),
      budget,
    };
    if (quotedValue === undefined && /^["']/.test(raw)) {
      warnings.push(`${position}: the quotes are kept in the value, because there is text after the closing quote`);
    }
    const value =
      quotedValue?.quote === "'"
        ? quotedValue.text
        : expandVariables(escapeLiteralDollars(quotedValue, raw, envFileFormat === "compose"), knownVariables, report);
    parsedVariables.set(key, value);
    if (!Object.hasOwn(variables, key)) knownVariables[key] = value;
  }
  return Object.fromEntries(parsedVariables);
}

/** The maximum file length. Linux limits a process's arguments and environment to about 2 MB. */
const maxFileLength = 2 * 1024 * 1024;

interface QuotedValue {
  readonly quote: string;
  /**
   * The text between the quotes. For a single-quoted value, escape sequences are already resolved. For a double-quoted
   * value, they are still unresolved.
   */
  readonly text: string;
}

interface Assignment {
  readonly key: string;
  /** The unparsed text after the separator, up to the end of the line. Absent if the line has only a name. */
  readonly raw?: string;
  readonly quoted?: QuotedValue;
  readonly position: string;
}

function parseAssignments({ name, text }: DotenvFile, budget: ParseBudget): readonly Assignment[] {
  if (text.length > maxFileLength) throw new CliError(`${name}: file is longer than ${maxFileLength} characters`);
  consumeBudget(budget, text.length);
  const lines = text.replace(/^\uFEFF/, "").split(/\r\n?|\n/);
  const parsedVariables: Assignment[] = [];
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at] ?? "";
    if (/^\s*(#|$)/.test(line)) continue;
    const [, key, rest] = /^\s*(?:export\s+)?([\p{L}\p{N}_.[\]-]+)\s*(?:[=:](.*))?$/su.exec(line) ?? [];
    // The error omits the line, which may be part of a password.
    if (key === undefined) failAt(`${name}:${at + 1}`, "expected NAME=VALUE: correct the line, or start it with #");
    const position = `${name}:${at + 1} ${key}`;
    if (rest === undefined) {
      parsedVariables.push({ key, position });
      continue;
    }
    const raw = rest.trim();
    const quotedValue = /^["']/.test(raw) ? parseQuotedValue(raw, lines, at + 1) : undefined;
    if (quotedValue === "open") failAt(position, `unterminated quoted value: add the closing ${raw[0]}`);
    parsedVariables.push({ key, raw, position, ...(quotedValue === undefined ? {} : { quoted: quotedValue }) });
    at += quotedValue?.extraLines ?? 0;
  }
  return parsedVariables;
}

/**
 * Parses a quoted value, which may span several lines. `first` is the text on the first line, and `next` is the index
 * of the following line. In the result, `extraLines` is the number of additional lines that the value occupies. Returns
 * "open" if the closing quote is missing. Returns undefined if the closing quote is followed by anything other than a
 * comment.
 */
export function parseQuotedValue(
  first: string,
  lines: readonly string[],
  next: number,
): (QuotedValue & { readonly extraLines: number }) | "open" | undefined {
  const quote = first.slice(0, 1);
  const parts: string[] = [];
  for (let line: string | undefined = first.slice(1); line !== undefined; line = lines[next + parts.length - 1]) {
    const end = findClosingQuote(line, quote);
    parts.push(end < 0 ? line : line.slice(0, end));
    if (end < 0) continue;
    if (!/^\s*(?:#.*)?$/s.test(line.slice(end + 1))) return undefined;
    const text = parts.join("\n");
    return { quote, text: quote === "'" ? text.replaceAll("\\'", "'") : text, extraLines: parts.length - 1 };
  }
  return "open";
}

function findClosingQuote(line: string, quote: string): number {
  for (let at = line.indexOf(quote); at >= 0; at = line.indexOf(quote, at + 1)) {
    // The last single quote on a line always closes the value, even after a backslash. This allows a path such as
    // 'C:\data\'.
    const isLastSingleQuote = quote === "'" && line.indexOf(quote, at + 1) < 0;
    if (isLastSingleQuote || !isEscaped(line, at)) return at;
  }
  return -1;
}

function isEscaped(line: string, at: number): boolean {
  let start = at;
  while (line[start - 1] === "\\") start -= 1;
  return (at - start) % 2 === 1;
}

/** Strips a trailing comment, which starts with a # after whitespace. */
function stripComment(raw: string): string {
  const comment = /\s#/.exec(raw);
  return comment === null ? raw : raw.slice(0, comment.index).trimEnd();
}

function failAt(position: string, message: string): never {
  throw new CliError(`${position}: ${message}`);
}

const escapeSequences: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", $: "$$", '"': '"', "\\": "\\" };

/**
 * Prepares a value for interpolation by escaping each dollar sign that does not start a variable. Passwords may contain
 * such dollar signs.
 */
function escapeLiteralDollars(quotedValue: QuotedValue | undefined, raw: string, keepsUnknownEscapes: boolean): string {
  const value =
    quotedValue === undefined
      ? stripComment(raw).replace(/\\\$/g, () => "$$")
      : unescapeValue(quotedValue.text, keepsUnknownEscapes);
  return value.replace(/\$\$|\$(?![A-Za-z_{])/g, () => "$$");
}

/** Docker Compose keeps the backslash in "\q". That is not the default, because it would change deployed passwords. */
function unescapeValue(text: string, keepsUnknownEscapes: boolean): string {
  return text.replace(
    /\\(.)/g,
    (sequence, letter: string) => escapeSequences[letter] ?? (keepsUnknownEscapes ? sequence : letter),
  );
}
