import { assert } from "../../base/assert.ts";
import { CliFailure } from "../failure.ts";
import { ellipsis } from "../text/table.ts";
import { type Effort, newEffort, TooMuch } from "./effort.ts";

export type Path = readonly (string | number)[];

/** A place in a compose file, with the lists in which errors and warnings about it are noted. */
export interface Place {
  readonly path: Path;
  readonly source: Source;
}

export type Variables = Readonly<Record<string, string | undefined>>;

/** What the values in a compose file refer to: a folder, variables and other files. */
export interface Setting {
  /** The folder from which relative paths start. */
  readonly directory: string;
  /** For ${VARIABLES}, and for the variables that a container takes over from the caller. */
  readonly variables: Variables;
  /** Content of a file that a compose file names; undefined if there is none. */
  readonly readText: (path: string) => string | undefined;
  readonly skipInterpolation?: boolean;
  /** The text came without a folder: `directory` is no path on any machine. */
  readonly isPasted?: boolean;
}

/** Errors, warnings and places of all files, collected while they are read. */
export interface Notes {
  readonly problems: string[];
  readonly warnings: string[];
  readonly effort: Effort;
  /** Where the members of lists and mappings were written. They are still the same objects after files were merged. */
  readonly origins: WeakMap<object, Place>;
  /** The files that were merged, later ones last. */
  readonly files: Source[];
}

export function newNotes(): Notes {
  return { problems: [], warnings: [], effort: newEffort(), origins: new WeakMap(), files: [] };
}

/** Nobody reads more messages than this, and it takes time to find the line for each. */
const notesMax = 1_000;
const noteLengthMax = 2_000;

/** One compose file while it is being read. */
export interface Source extends Setting, Notes {
  /** The file's name as the user knows it. */
  readonly file: string;
  readonly path: string;
  /** Paths at which this file's value replaces those of earlier files instead of being merged with them. */
  readonly replaced: readonly Path[];
  /**
   * Where the path stands in the file. If the file does not have it, the nearest part above it counts; `depth` is the
   * length of that part.
   */
  readonly locate: (path: Path) => { readonly line: number; readonly column: number; readonly depth: number };
  /** Hears which keys or words may stand at a path, for editors. */
  readonly onChoice?: (path: Path, kind: "key" | "value", words: readonly string[]) => void;
}

/** Thrown by shapes and caught by the record around them, so that one bad key does not hide errors in the next. */
class ComposeProblem extends Error {
  override readonly name = "ComposeProblem";
}

export function inside(place: Place, key: string | number): Place {
  return { ...place, path: [...place.path, key] };
}

/** Returns the value, and remembers its place for `placeOf`. */
export function placed<Value>(value: Value, place: Place): Value {
  if (typeof value === "object" && value !== null) place.source.origins.set(value, place);
  return value;
}

/**
 * The place of `part` in the merged files, if it is known; otherwise the place of the path in the last file that has
 * it.
 */
export function placeOf(files: readonly Source[], path: Path, part?: unknown): Place {
  const [first, ...others] = files.toReversed();
  assert(first !== undefined, "a stack has files");
  const own = typeof part === "object" && part !== null ? first.origins.get(part) : undefined;
  if (own !== undefined) return own;
  const depthIn = (source: Source): number => source.locate(path).depth;
  const source = others.reduce((best, other) => (depthIn(other) > depthIn(best) ? other : best), first);
  return { path, source };
}

/** Notes an error at the place and goes on. */
export function refuse(place: Place, what: string): void {
  attempt(place, () => fail(place, what));
}

/** Stops reading this value: `compose.yml:9:5 services.web.portz: unknown key`. */
export function fail(place: Place, what: string): never {
  throw new ComposeProblem(describe(place, what));
}

/** Notes a warning: something in the file has no effect, or not the expected one. */
export function warn(place: Place, what: string): void {
  if (place.source.warnings.length < notesMax) place.source.warnings.push(describe(place, what));
}

/** Runs `read`. If it fails, the problem is noted, and undefined is returned. */
export function attempt<Value>(place: Place, read: () => Value): Value | undefined {
  if (place.source.problems.length >= notesMax) {
    throw new TooMuch([...place.source.problems, "and there may be more problems"].join("\n"));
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

/** The place as `compose.yml:9:5`. */
export function whereIs({ source, path }: Place): string {
  const { line, column } = source.locate(path);
  return `${source.file}:${line}:${column}`;
}

function describe(place: Place, what: string): string {
  return `${whereIs(place)} ${nameOf(place.path)}: ${ellipsis(what, noteLengthMax)}`;
}

/** The path as `services.web.ports[0]`. An empty path means the whole file. */
export function nameOf(path: Path): string {
  if (path.length === 0) return "the file";
  const name = path.map((key) => (typeof key === "number" ? `[${key}]` : `.${key}`)).join("");
  return name.replace(/^\./, "");
}
