import { isDeepEqual } from "../../equal.ts";
import { dirname, resolve } from "../path.ts";
import type { Compose } from "../schema/compose-file.ts";
import { envFileFormatKey } from "../schema/environment.ts";
import { attempt, childLocation, fail, type SourceFile, type SourceLocation } from "../source-location.ts";
import { getValueAt } from "../tree.ts";
import { parseDotenv } from "./dotenv.ts";
import { resolveExtends } from "./extend.ts";
import { dropOverriddenVariables, mergeCompose, omitReplacedPaths } from "./merge.ts";
import { getDisplayName, openReferencedFile, readFile } from "./read-file.ts";
import type { ParsedFile } from "./read-yaml.ts";

const maxIncludeDepth = 20;

type Include = NonNullable<Compose["include"]>[number];

/**
 * Resolves `extends` and `include` in each file, and then merges the files. Because includes are resolved first, an
 * override file can also change a service that came from an `include`. `ancestors` lists the files that directly or
 * indirectly include `files`.
 */
export function readProject(files: readonly ParsedFile[], ancestors: readonly SourceFile[] = []): Compose {
  let mergedProject: Compose | undefined;
  for (const file of withEnvFileFormat(files)) {
    const { source } = file;
    source.files.push(source);
    const { include = [], ...local } = readFile(file);
    let included: Compose | undefined;
    for (const [index, entry] of include.entries()) {
      const location: SourceLocation = { path: ["include", index], source };
      const next = attempt(location, () => readIncludedProject(entry, location, [...ancestors, source]));
      if (next !== undefined) included = mergeOverIncluded(next, included ?? {});
    }
    const own: Compose = { ...local, services: resolveExtends(local.services ?? {}, file, included?.services) };
    const project = included === undefined ? own : mergeOverIncluded(omitReplacedPaths(included, source.replaced), own);
    mergedProject = mergedProject === undefined ? project : mergeOverride(mergedProject, project, source);
  }
  return mergedProject ?? {};
}

function mergeOverride(earlier: Compose, later: Compose, { replaced, envFileFormat }: SourceFile): Compose {
  const kept = omitReplacedPaths(earlier, replaced);
  return mergeCompose(envFileFormat === "compose" ? kept : dropOverriddenVariables(kept, later), later);
}

/** The format applies to all files of the project, and to the files that they reference. The schema validates it. */
function withEnvFileFormat(files: readonly ParsedFile[]): readonly ParsedFile[] {
  const envFileFormat = files.map(({ value }) => getValueAt(value, [envFileFormatKey])).findLast(Boolean);
  if (envFileFormat !== "compose" && envFileFormat !== "raw") return files;
  return files.map(({ value, source }) => ({ value, source: { ...source, envFileFormat } }));
}

/**
 * Reads an included project, which has its own directory and .env file. Variables from the including project take
 * precedence.
 */
function readIncludedProject(entry: Include, location: SourceLocation, ancestors: readonly SourceFile[]): Compose {
  const { source } = location;
  const paths = entry.path.map((path) => resolve(source.directory, path));
  const cycle = paths.find((path) => ancestors.some((other) => other.path === path));
  if (cycle !== undefined) {
    const first = ancestors.findIndex((other) => other.path === cycle);
    const names = [...ancestors.slice(first), ancestors[first]].map((other) => other?.file);
    fail(location, `include cycle: ${names.join(", ")}`);
  }
  if (ancestors.length > maxIncludeDepth)
    fail(location, `includes are nested more than ${maxIncludeDepth} levels deep`);
  const directory =
    entry.project_directory === undefined
      ? dirname(paths[0] ?? source.path)
      : resolve(source.directory, entry.project_directory);
  const variables = { ...readIncludeVariables(entry, directory, location), ...source.variables };
  return readProject(
    paths.flatMap((path) => openReferencedFile(path, location, { directory, variables })),
    ancestors,
  );
}

function readIncludeVariables(
  { env_file: input }: Include,
  directory: string,
  location: SourceLocation,
): Readonly<Record<string, string>> {
  const { source } = location;
  const files = input?.map((file) => ({ name: file, path: resolve(source.directory, file) }));
  const defaultFile = { name: ".env", path: resolve(directory, ".env") };
  const texts = (files ?? [defaultFile]).map(({ name, path }) => {
    const text = source.readText(path);
    if (text === undefined && files !== undefined) fail(childLocation(location, "env_file"), `${name}: no such file`);
    return { name: getDisplayName(source, path), text: text ?? "" };
  });
  return parseDotenv(texts, source);
}

const sections = ["services", "networks", "volumes", "secrets", "configs"] as const;

/** Skips identical objects, whose lists would otherwise be doubled if two files include the same file. */
function mergeOverIncluded(included: Compose, local: Compose): Compose {
  const differingSections = sections.map((section) => {
    const objects = Object.entries(included[section] ?? {});
    return [
      section,
      Object.fromEntries(objects.filter(([name, object]) => !isDeepEqual(local[section]?.[name], object))),
    ] as const;
  });
  return mergeCompose(Object.fromEntries(differingSections), local);
}
