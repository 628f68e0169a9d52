import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import { computeChecksum } from "../../base/io/release-signature.ts";
import { fromPackageVersion } from "../../base/release.ts";
import { CliError } from "../../client/error.ts";
import { readControlFiles } from "./deb-archive.ts";
import { buildFiles } from "./scripts.ts";

export interface Package {
  readonly path: string;
  readonly version: string;
  readonly architecture: string;
  /**
   * The build ID, which identifies the package's content. It can be computed from the package file or from the
   * installed package.
   */
  readonly build: string;
  readonly sha256: string;
}

/** The available packages by Debian architecture. */
export type PackageCatalog = ReadonlyMap<string, Package>;

/** Reads the packages at these paths. Without paths, searches `directory` and then its subdirectory dist. */
export function findPackages(directory: string, paths: readonly string[]): PackageCatalog {
  const files =
    paths.length > 0
      ? paths.flatMap((path) => expandPath(resolve(directory, path)))
      : ([directory, join(directory, "dist")].map(listPackages).find((found) => found.length > 0) ?? []);
  const catalog = new Map<string, Package>();
  for (const found of files.map((path) => readPackage(path))) {
    const other = catalog.get(found.architecture);
    if (other !== undefined && other.build !== found.build)
      throw new CliError(
        `found two packages for ${found.architecture}: ${other.path} and ${found.path}. Select one with --package`,
      );
    catalog.set(found.architecture, found);
  }
  return catalog;
}

export function describePackage({ version, build }: Pick<Package, "version" | "build">): string {
  return `Skein ${version} (build ${shortenBuild(build)})`;
}

export function shortenBuild(build: string): string {
  return build.slice(0, 8);
}

function expandPath(path: string): readonly string[] {
  if (!isDirectory(path)) return [path];
  const files = listPackages(path);
  if (files.length === 0)
    throw new CliError(`${path} contains no skein_*.deb file. Build one with \`npm run package\``);
  return files;
}

function listPackages(directory: string): readonly string[] {
  if (!isDirectory(directory)) return [];
  const names = readdirSync(directory).filter((name) => /^skein_.*\.deb$/.test(name));
  return names.sort().map((name) => join(directory, name));
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/** Reads the package at `path`, unless its content is given. */
export function readPackage(path: string, knownContent?: Buffer): Package {
  try {
    const content = knownContent ?? readFileSync(path);
    const files = readControlFiles(content);
    const control = files.get("control")?.toString() ?? "";
    const field = (name: string): string => new RegExp(`^${name}: (\\S+)$`, "m").exec(control)?.[1] ?? "";
    if (field("Package") !== "skein") throw new Error("it is not a Skein package");
    const identity = Buffer.concat(buildFiles.flatMap((name) => files.get(name) ?? []));
    return {
      path,
      version: fromPackageVersion(field("Version")),
      architecture: field("Architecture"),
      build: computeChecksum(identity),
      sha256: computeChecksum(content),
    };
  } catch (error) {
    throw new CliError(`failed to read the package ${path}: ${getErrorMessage(error)}`);
  }
}
