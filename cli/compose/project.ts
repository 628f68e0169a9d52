import { dirname, resolve } from "node:path/posix";
import { isDeepStrictEqual } from "node:util";
import { parseDotenv } from "./dotenv.ts";
import { withExtended } from "./extend.ts";
import { mergeCompose } from "./merge.ts";
import { attempt, fail, inside, type Place, type Source, warn } from "./place.ts";
import { nameBeside, openNamed, readFile } from "./read-file.ts";
import type { Read } from "./read-yaml.ts";
import type { Compose } from "./schema.ts";
import { withoutReplaced } from "./without-replaced.ts";

const depthMax = 20;

type Include = NonNullable<Compose["include"]>[number];

/**
 * Merges files, resolving `extends` and `include` in each. A later file is merged over an earlier file's includes, so
 * an override file can change included services. `above` lists the files that include these files.
 */
export function readProject(files: readonly Read[], above: readonly Source[] = []): Compose {
  let merged: Compose | undefined;
  for (const file of files) {
    file.source.files.push(file.source);
    const { include = [], ...own } = readFile(file);
    let whole: Compose = { ...own, services: withExtended(own.services ?? {}, file) };
    for (const [index, entry] of include.entries()) {
      const place: Place = { path: ["include", index], source: file.source };
      const included = attempt(place, () => readIncluded(entry, place, [...above, file.source]));
      if (included !== undefined) whole = withIncluded(whole, included, place);
    }
    merged = merged === undefined ? whole : mergeCompose(withoutReplaced(merged, file.source.replaced), whole);
  }
  return merged ?? {};
}

/** An included project has its own directory and .env file. The including project's variables take precedence. */
function readIncluded(entry: Include, place: Place, above: readonly Source[]): Compose {
  const { source } = place;
  const paths = entry.path.map((path) => resolve(source.directory, path));
  const circle = paths.find((path) => above.some((other) => other.path === path));
  if (circle !== undefined) {
    const first = above.findIndex((other) => other.path === circle);
    const names = [...above.slice(first), above[first]].map((other) => other?.file);
    fail(place, `include cycle: ${names.join(", ")}`);
  }
  if (above.length > depthMax) fail(place, `includes are nested more than ${depthMax} levels deep`);
  const directory =
    entry.project_directory === undefined
      ? dirname(paths[0] ?? source.path)
      : resolve(source.directory, entry.project_directory);
  const variables = { ...dotenvOf(entry, directory, place), ...source.variables };
  return readProject(
    paths.map((path) => openNamed(path, place, { directory, variables })),
    above,
  );
}

function dotenvOf({ env_file: given }: Include, directory: string, place: Place): Readonly<Record<string, string>> {
  const { source } = place;
  const files = given?.map((file) => ({ name: file, path: resolve(source.directory, file) }));
  const usual = { name: ".env", path: resolve(directory, ".env") };
  const texts = (files ?? [usual]).map(({ name, path }) => {
    const text = source.readText(path);
    if (text === undefined && files !== undefined) fail(inside(place, "env_file"), `${name}: no such file`);
    return { name: nameBeside(source, path), text: text ?? "" };
  });
  return parseDotenv(texts, source);
}

const sections = ["services", "networks", "volumes", "secrets", "configs"] as const;

/**
 * Adds a file's included objects. The specification says not to merge objects with the same name, because independent
 * files define different objects.
 */
function withIncluded(own: Compose, included: Compose, place: Place): Compose {
  const joined = sections.map((section) => {
    const [mine, theirs] = [own[section] ?? {}, included[section] ?? {}];
    for (const [name, object] of Object.entries(theirs)) {
      if (!Object.hasOwn(mine, name) || isDeepStrictEqual(mine[name], object)) continue;
      warn(place, `the included ${section}.${name} is ignored, because this name is already defined`);
    }
    return [section, { ...theirs, ...mine }] as const;
  });
  return { ...own, ...Object.fromEntries(joined) };
}
