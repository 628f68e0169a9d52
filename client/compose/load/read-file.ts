import { CliError } from "../../error.ts";
import { dirname, join, relative } from "../path.ts";
import { type Compose, compose } from "../schema/compose-file.ts";
import {
  attempt,
  childLocation,
  fail,
  type LoadContext,
  noteHarmless,
  type SourceFile,
  type SourceLocation,
} from "../source-location.ts";
import { isMapping } from "../tree.ts";
import { interpolate } from "./interpolate.ts";
import { type ParsedFile, readYaml } from "./read-yaml.ts";

const interpolatedSections = ["name", "include", "services", "volumes", "networks", "secrets", "configs"];

/** Parses a whole file into long syntax, without resolving `extends` or `include`. */
export function readFile(file: ParsedFile): Compose {
  const top: SourceLocation = { path: [], source: file.source };
  if (file.value === null || file.value === undefined) {
    throw new CliError(
      `${file.source.file}:1:1 the file is empty or has only comments: a compose file needs a services section`,
    );
  }
  const read = attempt(top, () => compose(interpolateSections(file), top)) ?? {};
  checkVersion(read.version, top);
  return read;
}

/** Parses one service of a file, ignoring errors in the other services. */
export function readService(file: ParsedFile, name: string): NonNullable<Compose["services"]>[string] | undefined {
  const { value } = file;
  const services = isMapping(value) ? value["services"] : undefined;
  if (!isMapping(services) || !Object.hasOwn(services, name)) return undefined;
  return readFile({ ...file, value: { services: { [name]: services[name] } } }).services?.[name];
}

/**
 * Opens a file that is referenced from `location` in another file. The new file inherits the context of the referencing
 * file, except for the fields in `overrides`.
 */
export function openReferencedFile(
  path: string,
  location: SourceLocation,
  overrides: Partial<LoadContext>,
): readonly ParsedFile[] {
  const { source } = location;
  const name = getDisplayName(source, path);
  const text = source.readText(path) ?? fail(location, `${name}: no such file`);
  return readYaml({ name, path, text }, { ...source, ...overrides });
}

/** Returns the name to show for `path` in messages, based on the displayed name of the referencing file. */
export function getDisplayName({ file, path: referencingPath }: SourceFile, path: string): string {
  return join(dirname(file), relative(dirname(referencingPath), path));
}

function interpolateSections({ value, source }: ParsedFile): unknown {
  if (source.skipInterpolation === true || !isMapping(value)) return value;
  const top: SourceLocation = { path: [], source };
  const entries = Object.entries(value).map(([key, section]) => {
    return [key, interpolatedSections.includes(key) ? interpolate(section, childLocation(top, key)) : section];
  });
  return Object.fromEntries(entries) as unknown;
}

/**
 * Notes if the file declares a format version that docker stack deploy has never accepted. Keys may have had different
 * meanings in such a version. The current Compose Specification has no versions.
 */
function checkVersion(version: string | undefined, top: SourceLocation): void {
  if (version === undefined || /^3(\.\d+)?$/.test(version)) return;
  noteHarmless(childLocation(top, "version"), "version");
}
