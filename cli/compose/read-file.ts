import { dirname, join, relative } from "node:path/posix";
import { CliFailure } from "../failure.ts";
import { interpolate } from "./interpolate.ts";
import { attempt, fail, inside, type Place, type Setting, type Source, warn } from "./place.ts";
import { type Read, readYaml } from "./read-yaml.ts";
import { type Compose, compose } from "./schema.ts";
import { isMapping } from "./tree.ts";

const filledSections = ["name", "include", "services", "volumes", "networks", "secrets", "configs"];

/** Parses a whole file into long syntax, without resolving `extends` or `include`. */
export function readFile(file: Read): Compose {
  const top: Place = { path: [], source: file.source };
  if (file.value === null || file.value === undefined) {
    throw new CliFailure(
      `${file.source.file}:1:1 the file is empty or has only comments: a compose file needs a services section`,
    );
  }
  const read = attempt(top, () => compose(withVariables(file), top)) ?? {};
  checkVersion(read.version, top);
  return read;
}

/** Parses one service of a file, ignoring errors in the other services. */
export function readService(file: Read, name: string): NonNullable<Compose["services"]>[string] | undefined {
  const { value } = file;
  const services = isMapping(value) ? value["services"] : undefined;
  if (!isMapping(services) || !Object.hasOwn(services, name)) return undefined;
  return readFile({ ...file, value: { services: { [name]: services[name] } } }).services?.[name];
}

/** Opens a file that another file references at `location`. `setting` overrides the referencing file's context. */
export function openNamed(path: string, place: Place, setting: Partial<Setting>): Read {
  const { source } = place;
  const name = nameBeside(source, path);
  const text = source.readText(path) ?? fail(place, `${name}: no such file`);
  return readYaml({ name, path, text }, { ...source, ...setting });
}

/** Returns the name to show for `path` in messages, based on the displayed name of the referencing file. */
export function nameBeside({ file, path: own }: Source, path: string): string {
  return join(dirname(file), relative(dirname(own), path));
}

function withVariables({ value, source }: Read): unknown {
  if (source.skipInterpolation === true || !isMapping(value)) return value;
  const top: Place = { path: [], source };
  const entries = Object.entries(value).map(([key, section]) => {
    return [key, filledSections.includes(key) ? interpolate(section, inside(top, key)) : section];
  });
  return Object.fromEntries(entries) as unknown;
}

/**
 * The specification no longer has versions. Warn about versions that docker stack deploy never accepted, because their
 * keys may have had other meanings.
 */
function checkVersion(version: string | undefined, top: Place): void {
  if (version === undefined || /^3(\.\d+)?$/.test(version)) return;
  warn(
    inside(top, "version"),
    `ignored: the file is parsed according to the Compose Specification, not as version ${version}`,
  );
}
