import { assert } from "../../base/assert.ts";
import type { VariableState } from "../../model/labels/variables.ts";
import { CliError } from "../error.ts";
import { truncate } from "../text/table.ts";
import { createParseBudget, type ParseBudget, ParseLimitError } from "./load/parse-budget.ts";

export type Path = readonly (string | number)[];

/** A location in a compose file. It also gives access to the lists in which errors and warnings are collected. */
export interface SourceLocation {
  readonly path: Path;
  readonly source: SourceFile;
}

export type Variables = Readonly<Record<string, string | undefined>>;

/** The context in which a compose file is resolved: a directory, variables and other files. */
export interface LoadContext {
  /** The base directory for relative paths. */
  readonly directory: string;
  /**
   * The caller's environment variables. They are used to interpolate ${VARIABLES}, and to fill in container environment
   * variables that have no value.
   */
  readonly variables: Variables;
  /** Reads a file that a compose file references. Returns undefined if the file does not exist. */
  readonly readText: (path: string) => string | undefined;
  /** The path of the .env file, if --env-file names another file. */
  readonly replacedEnvFile?: string | undefined;
  readonly skipInterpolation?: boolean;
  /** True if the text was pasted, in which case `directory` is not a real path. */
  readonly isPasted?: boolean;
  /** The format of each `env_file` that has no format of its own. */
  readonly envFileFormat?: "compose" | "raw" | undefined;
}

/** The parts of a formatted error or warning. */
interface Finding {
  readonly location: SourceLocation;
  readonly message: string;
}

/** The errors, warnings and source locations collected while loading all files. */
export interface Diagnostics {
  readonly errors: string[];
  readonly warnings: string[];
  readonly notes: string[];
  /** The errors and warnings that have a location, keyed by their text. */
  readonly findings: Map<string, Finding>;
  /** The settings that a stack can do without. Each `message` is the name of a setting. */
  readonly harmless: Finding[];
  /** The names of the services that each service extends directly, in any file. */
  readonly bases: Map<string, Set<string>>;
  /** The keys that renamed services have in the files. */
  readonly originalServiceKeys: Map<string, string>;
  /** The state of each variable that a service uses, by the key of the service. */
  readonly variableUses: Map<string, Map<string, VariableState>>;
  readonly budget: ParseBudget;
  /**
   * The source locations of list items and mapping values, keyed by the parsed object. Lookups still work after files
   * are merged, because merging does not copy these objects.
   */
  readonly origins: WeakMap<object, SourceLocation>;
  /** The merged files, in order. */
  readonly files: SourceFile[];
}

export function createDiagnostics(): Diagnostics {
  return {
    errors: [],
    warnings: [],
    notes: [],
    findings: new Map(),
    harmless: [],
    bases: new Map(),
    originalServiceKeys: new Map(),
    variableUses: new Map(),
    budget: createParseBudget(),
    origins: new WeakMap(),
    files: [],
  };
}

/** Limits the number of messages, because finding the line for each message is slow. */
const maxMessages = 1_000;
const maxMessageLength = 2_000;

/** A compose file that is being loaded. */
export interface SourceFile extends LoadContext, Diagnostics {
  /** The file name shown in messages. */
  readonly file: string;
  readonly path: string;
  /** The paths whose values replace the values from earlier files instead of being merged with them. */
  readonly replaced: readonly Path[];
  /**
   * Finds the path's position in the file, or the position of its nearest existing ancestor. `depth` is the length of
   * the path that was found.
   */
  readonly locate: (path: Path) => { readonly line: number; readonly column: number; readonly depth: number };
  /** Whether the value at the path is or contains a YAML anchor. */
  readonly hasAnchor?: (path: Path) => boolean;
  /** Receives the keys or enum values allowed at a path, for editor completion. */
  readonly onChoice?: (path: Path, kind: "key" | "value", choices: readonly string[]) => void;
}

/**
 * Parsers throw this error, and the parser of the enclosing mapping catches it. One invalid key therefore does not hide
 * errors in other keys.
 */
class ComposeError extends Error {
  override readonly name = "ComposeError";
}

export function childLocation(location: SourceLocation, key: string | number): SourceLocation {
  return { ...location, path: [...location.path, key] };
}

/** Records the value's source location for `findLocation`, and returns the value. */
export function recordLocation<Value>(value: Value, location: SourceLocation): Value {
  if (typeof value === "object" && value !== null) location.source.origins.set(value, location);
  return value;
}

/**
 * Returns the recorded location of `part`, which is a parsed list item or mapping value. Falls back to the location of
 * `path` in the last file that contains that path.
 */
export function findLocation(files: readonly SourceFile[], path: Path, part?: unknown): SourceLocation {
  const [first, ...rest] = files.toReversed();
  assert(first !== undefined, "a stack must have at least one file");
  const recordedLocation = typeof part === "object" && part !== null ? first.origins.get(part) : undefined;
  if (recordedLocation !== undefined) return recordedLocation;
  const originalKey = path[0] === "services" ? first.originalServiceKeys.get(String(path[1])) : undefined;
  const pathInFile = originalKey === undefined ? path : path.with(1, originalKey);
  const getMatchDepth = (source: SourceFile): number => source.locate(pathInFile).depth;
  const source = rest.reduce((best, other) => (getMatchDepth(other) > getMatchDepth(best) ? other : best), first);
  return { path: pathInFile, source };
}

/** Records an error at the location, without stopping the parser. */
export function addError(location: SourceLocation, message: string): void {
  attempt(location, () => fail(location, message));
}

/** Stops parsing this value with an error such as `compose.yml:9:5 services.web.portz: unknown key`. */
export function fail(location: SourceLocation, message: string): never {
  throw new ComposeError(recordFinding(location, message));
}

/** Records a warning about a setting that has no effect or an unexpected effect. */
export function warn(location: SourceLocation, message: string): void {
  if (location.source.warnings.length < maxMessages) location.source.warnings.push(recordFinding(location, message));
}

/** Records a remark that needs no attention, and that --strict accepts. */
export function note(location: SourceLocation, message: string): void {
  if (location.source.notes.length < maxMessages) location.source.notes.push(recordFinding(location, message));
}

/** Records a setting whose omission needs no attention. All such settings share one line of output. */
export function noteHarmless(location: SourceLocation, setting: string): undefined {
  location.source.harmless.push({ location, message: setting });
}

/** Runs `read`. On failure, records the error and returns undefined. */
export function attempt<Value>(location: SourceLocation, read: () => Value): Value | undefined {
  if (location.source.errors.length >= maxMessages) {
    throw new ParseLimitError([...location.source.errors, "too many errors; stopped checking"].join("\n"));
  }
  try {
    return read();
  } catch (error) {
    if (error instanceof ParseLimitError) throw error;
    if (error instanceof ComposeError) location.source.errors.push(error.message);
    else if (error instanceof CliError) location.source.errors.push(recordFinding(location, error.message));
    else throw error;
    return undefined;
  }
}

/** Formats a location as `compose.yml:9:5`. */
export function formatLocation({ source, path }: SourceLocation): string {
  const { line, column } = source.locate(path);
  return `${source.file}:${line}:${column}`;
}

function recordFinding(location: SourceLocation, message: string): string {
  const text = `${formatLocation(location)} ${formatPath(location.path)}: ${truncate(message, maxMessageLength)}`;
  location.source.findings.set(text, { location, message });
  return text;
}

/** Formats a path as `services.web.ports[0]`. An empty path refers to the whole file. */
export function formatPath(path: Path): string {
  if (path.length === 0) return "the file";
  const name = path.map((key) => (typeof key === "number" ? `[${key}]` : `.${key}`)).join("");
  return name.replace(/^\./, "");
}
