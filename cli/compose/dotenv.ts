import { CliFailure } from "../failure.ts";
import { type Effort, spend } from "./effort.ts";
import { filled } from "./interpolate.ts";
import type { Variables } from "./place.ts";

export interface NamedText {
  /** The file's name as the user knows it. */
  readonly name: string;
  readonly text: string;
}

/**
 * The variables of `.env` files: KEY=VALUE lines, with or without `export`. Quotes are taken off, comments and blank
 * lines are skipped. A value in quotes may have several lines. Values may refer to the caller's variables and to the
 * lines before them, except in single quotes.
 */
export function parseDotenv(
  files: readonly NamedText[],
  {
    variables,
    warnings,
    effort,
  }: { readonly variables: Variables; readonly warnings: string[]; readonly effort: Effort },
): Readonly<Record<string, string>> {
  const found = new Map<string, string>();
  const known: Record<string, string | undefined> = { ...variables };
  for (const { key, raw, quoted, place } of files.flatMap((file) => assignmentsIn(file, effort))) {
    const report = {
      fail: (what: string) => failAt(place, what),
      warn: (what: string) => void warnings.push(`${place}: ${what} Single quotes keep a $ as it is.`),
      effort,
    };
    if (quoted === undefined && /^["']/.test(raw)) {
      warnings.push(`${place}: the quotes are a part of the value, because something stands behind them`);
    }
    const whole = quoted?.quote === "'" ? quoted.text : filled(withDollars(quoted, raw), known, report);
    found.set(key, whole);
    if (!Object.hasOwn(variables, key)) known[key] = whole;
  }
  return Object.fromEntries(found);
}

/** The most characters of one file. Linux gives a program two million at most. */
const fileLengthMax = 2 * 1024 * 1024;

interface Quoted {
  readonly quote: string;
  /** The text between the quotes, with its escapes. Between single quotes it is the value already. */
  readonly text: string;
}

interface Assignment {
  readonly key: string;
  /** The rest of the line. */
  readonly raw: string;
  readonly quoted?: Quoted;
  readonly place: string;
}

function assignmentsIn({ name, text }: NamedText, effort: Effort): readonly Assignment[] {
  if (text.length > fileLengthMax) throw new CliFailure(`${name}: has more than ${fileLengthMax} characters`);
  spend(effort, text.length);
  const lines = text.replace(/^\uFEFF/, "").split(/\r\n?|\n/);
  const found: Assignment[] = [];
  for (let at = 0; at < lines.length; at += 1) {
    const [, key, rest = ""] = /^\s*(?:export\s+)?([A-Za-z_][\w.-]*)\s*[=:](.*)$/s.exec(lines[at] ?? "") ?? [];
    if (key === undefined) continue;
    const raw = rest.trim();
    const place = `${name}:${at + 1} ${key}`;
    const quoted = /^["']/.test(raw) ? quotedValue(raw, lines, at + 1) : undefined;
    if (quoted === "open") failAt(place, `the quote before the value is never closed: write ${raw[0]} behind it, too`);
    found.push({ key, raw, place, ...(quoted === undefined ? {} : { quoted }) });
    at += quoted?.more ?? 0;
  }
  return found;
}

/**
 * The value that begins with a quote in `first` and ends there or in one of the lines from `next` on; `more` is how
 * many of these lines it takes. "open" if the quote never ends, undefined if anything but a comment follows it.
 */
export function quotedValue(
  first: string,
  lines: readonly string[],
  next: number,
): (Quoted & { readonly more: number }) | "open" | undefined {
  const quote = first.slice(0, 1);
  const parts: string[] = [];
  for (let line: string | undefined = first.slice(1); line !== undefined; line = lines[next + parts.length - 1]) {
    const end = closingQuote(line, quote);
    parts.push(end < 0 ? line : line.slice(0, end));
    if (end < 0) continue;
    if (!/^\s*(?:#.*)?$/s.test(line.slice(end + 1))) return undefined;
    const text = parts.join("\n");
    return { quote, text: quote === "'" ? text.replaceAll("\\'", "'") : text, more: parts.length - 1 };
  }
  return "open";
}

function closingQuote(line: string, quote: string): number {
  for (let at = line.indexOf(quote); at >= 0; at = line.indexOf(quote, at + 1)) {
    // A path may end with a backslash in single quotes: C:\\data\\.
    const isLast = quote === "'" && line.indexOf(quote, at + 1) < 0;
    if (isLast || !isEscaped(line, at)) return at;
  }
  return -1;
}

function isEscaped(line: string, at: number): boolean {
  let start = at;
  while (line[start - 1] === "\\") start -= 1;
  return (at - start) % 2 === 1;
}

/** The text before a comment: that begins with a # after a blank. */
function withoutComment(raw: string): string {
  const comment = /\s#/.exec(raw);
  return comment === null ? raw : raw.slice(0, comment.index).trimEnd();
}

function failAt(place: string, what: string): never {
  throw new CliFailure(`${place}: ${what}`);
}

const escapes: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", $: "$$" };

/**
 * The value in the form that `filled` reads. A dollar that begins no variable stays a dollar, because passwords may
 * have one.
 */
function withDollars(quoted: Quoted | undefined, raw: string): string {
  const value = quoted === undefined ? withoutComment(raw).replace(/\\\$/g, () => "$$") : unescaped(quoted.text);
  return value.replace(/\$\$|\$(?![A-Za-z_{])/g, () => "$$");
}

function unescaped(text: string): string {
  return text.replace(/\\(.)/g, (_, letter: string) => escapes[letter] ?? letter);
}
