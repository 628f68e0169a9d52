import { dirname, join, relative } from "node:path/posix";
import { CliFailure } from "../failure.ts";
import { interpolate } from "./interpolate.ts";
import { attempt, fail, inside, type Place, type Setting, type Source, warn } from "./place.ts";
import { type Read, readYaml } from "./read-yaml.ts";
import { type Compose, compose } from "./schema.ts";
import { isMapping } from "./tree.ts";

const filledSections = ["name", "include", "services", "volumes", "networks", "secrets", "configs"];

/** A whole file in long form. The files and services that it extends and includes are only named. */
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

/** One service of a file, without the errors of the file's other services. */
export function readService(file: Read, name: string): NonNullable<Compose["services"]>[string] | undefined {
  const { value } = file;
  const services = isMapping(value) ? value["services"] : undefined;
  if (!isMapping(services) || !Object.hasOwn(services, name)) return undefined;
  return readFile({ ...file, value: { services: { [name]: services[name] } } }).services?.[name];
}

/** Opens the file that another one names at `place`. `setting` is what differs from the other file's setting. */
export function openNamed(path: string, place: Place, setting: Partial<Setting>): Read {
  const { source } = place;
  const name = nameBeside(source, path);
  const text = source.readText(path) ?? fail(place, `${name}: there is no such file`);
  return readYaml({ name, path, text }, { ...source, ...setting });
}

/** The name of the file at `path` for messages: it starts from the name by which the user knows this file. */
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
 * The specification has no versions any more. A file of a version that stacks did not take may have meant something
 * else, so there is a warning.
 */
function checkVersion(version: string | undefined, top: Place): void {
  if (version === undefined || /^3(\.\d+)?$/.test(version)) return;
  warn(
    inside(top, "version"),
    `ignored: the file is read as the Compose Specification says, not as version ${version}`,
  );
}
