import { resolve } from "node:path/posix";
import { CliFailure } from "../failure.ts";
import { envFileLines } from "../service/environment.ts";
import { cut, pairs } from "../text/words.ts";
import { type NamedText, parseDotenv, quotedValue } from "./dotenv.ts";
import { spend, TooMuch } from "./effort.ts";
import { fail, type Place, type Variables, warn } from "./place.ts";
import { listOf, nullablePairs, oneOfTexts, record, type Shape, text, texts, truth } from "./shape.ts";

type Environment = Readonly<Record<string, string | null>>;

/**
 * Parses `environment`. A variable without a value is taken from the caller's environment. An empty string is a real
 * value, for example to disable a proxy.
 */
export const environment: Shape<Environment> = (value, place) => {
  const given = nullablePairs(value, place);
  const odd = (Array.isArray(value) ? Object.keys(given) : []).find((key) => /^\s|\s$/.test(key));
  if (odd !== undefined)
    warn(place, `the variable name "${odd}" starts or ends with whitespace: remove the space next to the =`);
  return completed(given, place.source.variables);
};

const longFile = record({ path: text, required: truth, format: oneOfTexts("raw") });

/** Parses `env_file`. If two files set the same variable, the later file wins. */
export const environmentFiles: Shape<Environment> = (value, place) => {
  const files = typeof value === "string" ? [fileLines(value, place)] : listOf(fileLines)(value, place);
  const given = files.flat().map((line) => cut(line, "="));
  return completed(Object.fromEntries(given.map((line) => [line.key, line.value ?? null])), place.source.variables);
};

const fileLines: Shape<readonly string[]> = (value, place) => {
  const {
    path = fail(place, "path is required"),
    required,
    format,
  } = isText(value) ? { path: value } : longFile(value, place);
  const content = contentOf(path, place);
  if (content === undefined) return required === false ? [] : fail(place, `${path}: no such file`);
  if (format === "raw") return envFileLines(content, place.source.variables, path);
  const { single, long } = byLength(content);
  const lines = envFileLines(single, place.source.variables, path);
  warnOfOthers(pairs(lines), { name: path, text: single }, place);
  const more = Object.entries(parseDotenv([{ name: path, text: long }], place.source));
  return [...lines, ...more.map(([key, read]) => `${key}=${read}`)];
};

/**
 * Separates a file's single-line entries from its multi-line values. Read literally, each line of a multi-line value
 * would become a separate variable, so those values follow docker compose's rules instead. Both parts keep their line
 * numbers for error messages.
 */
function byLength(content: string): { readonly single: string; readonly long: string } {
  const single = content.split(/\r\n?|\n/);
  const long = single.map(() => "");
  for (let at = 0; at < single.length; at += 1) {
    const [, raw] = /^\s*[A-Za-z_][\w.-]*=(["'].*)$/s.exec(single[at] ?? "") ?? [];
    const quoted = raw === undefined ? undefined : quotedValue(raw, single, at + 1);
    if (quoted === undefined || quoted === "open" || quoted.more === 0) continue;
    for (const end = at + quoted.more; at <= end; at += 1) {
      long[at] = single[at] ?? "";
      single[at] = "";
    }
    at -= 1;
  }
  return { single: single.join("\n"), long: long.join("\n") };
}

/**
 * Warns about values that docker stack deploy reads literally but docker compose does not, because the value may be a
 * password.
 */
function warnOfOthers(taken: Readonly<Record<string, string>>, file: NamedText, place: Place): void {
  const read = asDotenv(file, place);
  const different = Object.keys(taken).find((key) => (read?.[key] ?? taken[key]) !== taken[key]);
  if (different === undefined) return;
  const what = `the value of ${different} is used literally, including any quotes, comments and dollar signs`;
  warn(place, `${file.name}: ${what}, unlike in docker compose; set format: raw if this is intended`);
}

/** Returns the variables that docker compose would read from the file, or undefined if it would reject the file. */
function asDotenv(file: NamedText, { source }: Place) {
  try {
    return parseDotenv([file], { ...source, warnings: [] });
  } catch (error) {
    if (error instanceof CliFailure && !(error instanceof TooMuch)) return undefined;
    throw error;
  }
}

/** Parses `label_file`. If two files set the same label, the later file wins. */
export const labelFiles: Shape<Readonly<Record<string, string>>> = (value, place) => {
  const files = texts(value, place).map((name) => {
    return { name, text: contentOf(name, place) ?? fail(place, `${name}: no such file`) };
  });
  return parseDotenv(files, place.source);
};

function contentOf(path: string, { source }: Place): string | undefined {
  const text = source.readText(resolve(source.directory, path));
  spend(source.effort, text?.length ?? 0);
  return text;
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}

function completed(given: Environment, variables: Variables): Environment {
  const entries = Object.entries(given).map(([key, value]) => [key, value ?? variables[key] ?? null] as const);
  return Object.fromEntries(entries);
}
