import { assert } from "../../base/assert.ts";
import { CliFailure } from "../failure.ts";
import { ellipsis } from "../text/table.ts";
import { type Effort, newEffort, TooMuch } from "./effort.ts";

export type Path = readonly (string | number)[];

/** A location in a compose file, together with the lists that collect its errors and warnings. */
export interface Place {
  readonly path: Path;
  readonly source: Source;
}

export type Variables = Readonly<Record<string, string | undefined>>;

/** The context in which a compose file is resolved: a directory, variables and other files. */
export interface Setting {
  /** The base directory for relative paths. */
  readonly directory: string;
  /** Used for ${VARIABLES}, and for environment variables that a container inherits from the caller. */
  readonly variables: Variables;
  /** Reads a file that a compose file references. Returns undefined if the file does not exist. */
  readonly readText: (path: string) => string | undefined;
  readonly skipInterpolation?: boolean;
  /** True if the text was pasted, in which case `directory` is not a real path. */
  readonly isPasted?: boolean;
}

/** The errors, warnings and source locations collected while loading all files. */
export interface Notes {
  readonly problems: string[];
  readonly warnings: string[];
  readonly effort: Effort;
  /** The source locations of list items and mapping values. Their object identity survives merging. */
  readonly origins: WeakMap<object, Place>;
  /** The merged files, in order. */
  readonly files: Source[];
}

export function newNotes(): Notes {
  return { problems: [], warnings: [], effort: newEffort(), origins: new WeakMap(), files: [] };
}

/** Limits the number of messages, because finding the line for each message is slow. */
const notesMax = 1_000;
const noteLengthMax = 2_000;

/** A compose file that is being loaded. */
export interface Source extends Setting, Notes {
  /** The file name shown in messages. */
  readonly file: string;
  readonly path: string;
  /** Paths at which this file replaces the values of earlier files instead of merging with them. */
  readonly replaced: readonly Path[];
  /**
   * Finds the path's position in the file, or the position of its nearest existing ancestor. `depth` is the length of
   * the path that was found.
   */
  readonly locate: (path: Path) => { readonly line: number; readonly column: number; readonly depth: number };
  /** Receives the keys or enum values allowed at a path, for editor completion. */
  readonly onChoice?: (path: Path, kind: "key" | "value", words: readonly string[]) => void;
}

/** Thrown by parsers and caught by the enclosing record, so that one invalid key does not hide errors in other keys. */
class ComposeProblem extends Error {
  override readonly name = "ComposeProblem";
}

export function inside(place: Place, key: string | number): Place {
  return { ...place, path: [...place.path, key] };
}

/** Records the value's source location for `findLocation`, and returns the value. */
export function placed<Value>(value: Value, place: Place): Value {
  if (typeof value === "object" && value !== null) place.source.origins.set(value, place);
  return value;
}

/** Returns the recorded location of `part`, or else the location of the path in the last file that contains it. */
export function placeOf(files: readonly Source[], path: Path, part?: unknown): Place {
  const [first, ...others] = files.toReversed();
  assert(first !== undefined, "a stack must have at least one file");
  const own = typeof part === "object" && part !== null ? first.origins.get(part) : undefined;
  if (own !== undefined) return own;
  const depthIn = (source: Source): number => source.locate(path).depth;
  const source = others.reduce((best, other) => (depthIn(other) > depthIn(best) ? other : best), first);
  return { path, source };
}

/** Records an error at the location and continues. */
export function refuse(place: Place, what: string): void {
  attempt(place, () => fail(place, what));
}

/** Stops parsing this value with an error such as `compose.yml:9:5 services.web.portz: unknown key`. */
export function fail(place: Place, what: string): never {
  throw new ComposeProblem(describe(place, what));
}

/** Records a warning about a setting that has no effect or an unexpected effect. */
export function warn(place: Place, what: string): void {
  if (place.source.warnings.length < notesMax) place.source.warnings.push(describe(place, what));
}

/** Runs `read`. On failure, records the error and returns undefined. */
export function attempt<Value>(place: Place, read: () => Value): Value | undefined {
  if (place.source.problems.length >= notesMax) {
    throw new TooMuch([...place.source.problems, "too many errors; stopped checking"].join("\n"));
  }
  try {
    return read();
  } catch (error) {
    if (error instanceof TooMuch) throw error;
    if (error instanceof ComposeProblem) place.source.problems.push(error.message);
    else if (error instanceof CliFailure) place.source.problems.push(describe(place, error.message));
    else throw error;
    return undefined;
  }
}

/** Formats a location as `compose.yml:9:5`. */
export function whereIs({ source, path }: Place): string {
  const { line, column } = source.locate(path);
  return `${source.file}:${line}:${column}`;
}

function describe(place: Place, what: string): string {
  return `${whereIs(place)} ${nameOf(place.path)}: ${ellipsis(what, noteLengthMax)}`;
}

/** Formats a path as `services.web.ports[0]`. An empty path refers to the whole file. */
export function nameOf(path: Path): string {
  if (path.length === 0) return "the file";
  const name = path.map((key) => (typeof key === "number" ? `[${key}]` : `.${key}`)).join("");
  return name.replace(/^\./, "");
}
