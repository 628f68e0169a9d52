import { toEnvFileVariable } from "../../../model/labels/variables.ts";
import { CliError } from "../../error.ts";
import { parseEnvFile } from "../../service/spec/environment.ts";
import { parseKeyValues } from "../../text/strings.ts";
import { type DotenvFile, parseDotenv, parseQuotedValue } from "../load/dotenv.ts";
import { consumeBudget, ParseLimitError } from "../load/parse-budget.ts";
import { recordVariable } from "../load/variable-uses.ts";
import { resolve } from "../path.ts";
import { fail, type SourceLocation, type Variables, warn } from "../source-location.ts";
import { bool, listOf, nullablePairs, oneOfStrings, type Parser, record, stringOrList, text } from "./parsers.ts";

type Environment = Readonly<Record<string, string | null>>;

/**
 * Parses `environment`. A variable without a value is taken from the client's environment. An empty string is kept as
 * the value, because it can be intentional, for example to disable a proxy.
 */
export const environment: Parser<Environment> = (value, location) => {
  const input = nullablePairs(value, location);
  const nameWithWhitespace = (Array.isArray(value) ? Object.keys(input) : []).find((key) => /^\s|\s$/.test(key));
  if (nameWithWhitespace !== undefined)
    warn(
      location,
      `the variable name "${nameWithWhitespace}" starts or ends with whitespace: remove the space next to the =`,
    );
  for (const [name, own] of Object.entries(input))
    if (own === null && /^\w+$/.test(name))
      recordVariable(location, name, location.source.variables[name] ? "set" : "default");
  return fillMissingValues(input, location.source.variables);
};

/** A top-level key. Docker Compose ignores it, but would reject another value of `env_file.format`. */
export const envFileFormatKey = "x-env-file-format";
export const envFileFormat = oneOfStrings("compose", "raw");

const envFileLongSyntax = record({ path: text, required: bool, format: oneOfStrings("raw") });

/** Parses `env_file`. If two files set the same variable, the later file wins. */
export const environmentFiles: Parser<Environment> = (value, location) => {
  const values: Record<string, string> = {};
  const read: Parser<unknown> = (item, at) => {
    const file = isString(item) ? { path: item } : envFileLongSyntax(item, at);
    const own = readEnvFile(file, at, values);
    recordVariable(at, toEnvFileVariable(file.path ?? ""), Object.keys(own).length > 0 ? "set" : "default");
    return Object.assign(values, own);
  };
  (typeof value === "string" ? read : listOf(read))(value, location);
  return values;
};

/** `earlier` holds the values from the service's preceding files. */
function readEnvFile(
  file: ReturnType<typeof envFileLongSyntax>,
  location: SourceLocation,
  earlier: Variables,
): Readonly<Record<string, string>> {
  const { source } = location;
  const { path = fail(location, "path is required"), required, format = source.envFileFormat } = file;
  const content = readReferencedFile(path, location);
  if (content === undefined) return required === false ? {} : fail(location, `${path}: no such file`);
  if (resolve(source.directory, path) === source.replacedEnvFile)
    warnIfVariablesDiffer({ name: path, text: content }, location);
  if (format === "raw") return parseKeyValues(parseEnvFile(content, source.variables, path));
  if (format === "compose") return parseDotenv([{ name: path, text: content }], source, earlier);
  const { singleLine, multiLine } = splitMultilineValues(content);
  const literalValues = parseLiterally({ name: path, text: singleLine }, location);
  rejectAmbiguousValues(literalValues, { name: path, text: singleLine }, location);
  return { ...literalValues, ...parseDotenv([{ name: path, text: multiLine }], source) };
}

function warnIfVariablesDiffer(file: DotenvFile, location: SourceLocation): void {
  const values = Object.entries(tryParseDotenv(file, location) ?? {});
  if (values.every(([key, value]) => location.source.variables[key] === value)) return;
  warn(
    location,
    `the containers still get the values in ${file.name}, because --env-file applies only to the variables in the compose file: select this file with a variable`,
  );
}

const composeFormatHint = `add "${envFileFormatKey}: compose" at the top level of the compose file`;

function parseLiterally(file: DotenvFile, location: SourceLocation): Readonly<Record<string, string>> {
  try {
    return parseKeyValues(parseEnvFile(file.text, location.source.variables, file.name));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return fail(location, `${error.message}. If the file is written for docker compose, ${composeFormatHint}`);
  }
}

/**
 * Splits an env file into single-line entries and multi-line values, because they are parsed differently. Single-line
 * entries are read literally. Multi-line values follow docker compose's rules, because reading them literally would
 * turn each line into a separate variable. Both parts keep their original line numbers for error messages.
 */
function splitMultilineValues(content: string): { readonly singleLine: string; readonly multiLine: string } {
  const singleLine = content.split(/\r\n?|\n/);
  const multiLine = singleLine.map(() => "");
  for (let at = 0; at < singleLine.length; at += 1) {
    const [, raw] = /^\s*[A-Za-z_][\w.-]*=(["'].*)$/s.exec(singleLine[at] ?? "") ?? [];
    const quotedValue = raw === undefined ? undefined : parseQuotedValue(raw, singleLine, at + 1);
    if (quotedValue === undefined || quotedValue === "open" || quotedValue.extraLines === 0) continue;
    for (const end = at + quotedValue.extraLines; at <= end; at += 1) {
      multiLine[at] = singleLine[at] ?? "";
      singleLine[at] = "";
    }
    at -= 1;
  }
  return { singleLine: singleLine.join("\n"), multiLine: multiLine.join("\n") };
}

/**
 * Fails if docker compose and docker stack deploy would read a value differently. docker stack deploy reads values
 * literally, whereas docker compose interprets them. The difference is easy to miss, especially in a password.
 */
function rejectAmbiguousValues(
  literalValues: Readonly<Record<string, string>>,
  file: DotenvFile,
  location: SourceLocation,
): void {
  const read = tryParseDotenv(file, location);
  const differingKey = Object.keys(literalValues).find(
    (key) => (read?.[key] ?? literalValues[key]) !== literalValues[key],
  );
  if (differingKey === undefined) return;
  fail(
    location,
    `${file.name}: docker stack deploy keeps any quotes, comments and dollar signs in the value of ${differingKey}, but docker compose interprets them: ${composeFormatHint}, or "${envFileFormatKey}: raw" to keep the value as written`,
  );
}

/** Returns the variables that docker compose would read from the file, or undefined if it would reject the file. */
function tryParseDotenv(file: DotenvFile, { source }: SourceLocation) {
  try {
    return parseDotenv([file], { ...source, warnings: [] });
  } catch (error) {
    if (error instanceof CliError && !(error instanceof ParseLimitError)) return undefined;
    throw error;
  }
}

/** Parses `label_file`. If two files set the same label, the later file wins. */
export const labelFiles: Parser<Readonly<Record<string, string>>> = (value, location) => {
  const files = stringOrList(value, location).map((name) => {
    return { name, text: readReferencedFile(name, location) ?? fail(location, `${name}: no such file`) };
  });
  return parseDotenv(files, location.source);
};

function readReferencedFile(path: string, { source }: SourceLocation): string | undefined {
  const text = source.readText(resolve(source.directory, path));
  consumeBudget(source.budget, text?.length ?? 0);
  return text;
}

function isString(value: unknown): value is string {
  return typeof value === "string";
}

function fillMissingValues(input: Environment, variables: Variables): Environment {
  const entries = Object.entries(input).map(([key, value]) => [key, value ?? variables[key] ?? null] as const);
  return Object.fromEntries(entries);
}
