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
 * A service's variables. A variable without a value gets the caller's. An empty text is a value: it can switch a proxy
 * off.
 */
export const environment: Shape<Environment> = (value, place) => {
  const given = nullablePairs(value, place);
  const odd = (Array.isArray(value) ? Object.keys(given) : []).find((key) => /^\s|\s$/.test(key));
  if (odd !== undefined) warn(place, `the blank beside the = is a part of the name: "${odd}"`);
  return completed(given, place.source.variables);
};

const longFile = record({ path: text, required: truth, format: oneOfTexts("raw") });

/** The variables of the files in `env_file`. If two files set the same variable, the later file counts. */
export const environmentFiles: Shape<Environment> = (value, place) => {
  const files = typeof value === "string" ? [fileLines(value, place)] : listOf(fileLines)(value, place);
  const given = files.flat().map((line) => cut(line, "="));
  return completed(Object.fromEntries(given.map((line) => [line.key, line.value ?? null])), place.source.variables);
};

const fileLines: Shape<readonly string[]> = (value, place) => {
  const {
    path = fail(place, "needs a path"),
    required,
    format,
  } = isText(value) ? { path: value } : longFile(value, place);
  const content = contentOf(path, place);
  if (content === undefined) return required === false ? [] : fail(place, `${path}: there is no such file`);
  if (format === "raw") return envFileLines(content, place.source.variables, path);
  const { single, long } = byLength(content);
  const lines = envFileLines(single, place.source.variables, path);
  warnOfOthers(pairs(lines), { name: path, text: single }, place);
  const more = Object.entries(parseDotenv([{ name: path, text: long }], place.source));
  return [...lines, ...more.map(([key, read]) => `${key}=${read}`)];
};

/**
 * Divides a file into its ordinary lines and its values of several lines. Taken word for word, the lines of such a
 * value would be variables of their own, which nobody means: so they are read as docker compose reads them. Both parts
 * keep the numbers of the lines, for messages.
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

/** Warns where docker stack deploy takes a value literally and docker compose does not, since it may be a password. */
function warnOfOthers(taken: Readonly<Record<string, string>>, file: NamedText, place: Place): void {
  const read = asDotenv(file, place);
  const different = Object.keys(taken).find((key) => (read?.[key] ?? taken[key]) !== taken[key]);
  if (different === undefined) return;
  const what = `the value of ${different} counts word for word here, with its quotes, comments and dollars`;
  warn(place, `${file.name}: ${what}, not so with docker compose; format: raw says that it is meant so`);
}

/** The variables that docker compose reads from the file; undefined if it would refuse the file. */
function asDotenv(file: NamedText, { source }: Place) {
  try {
    return parseDotenv([file], { ...source, warnings: [] });
  } catch (error) {
    if (error instanceof CliFailure && !(error instanceof TooMuch)) return undefined;
    throw error;
  }
}

/** The labels of the files in `label_file`. If two files set the same label, the later file counts. */
export const labelFiles: Shape<Readonly<Record<string, string>>> = (value, place) => {
  const files = texts(value, place).map((name) => {
    return { name, text: contentOf(name, place) ?? fail(place, `${name}: there is no such file`) };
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
