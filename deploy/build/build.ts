import { chmodSync, cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { type PreRenderedChunk, rolldown } from "rolldown";
import { build as buildPages } from "vite";
import type { ReleaseSettings } from "../../base/release.ts";
import { type BundledPackage, findPackageDirectories, formatNotices } from "./notices.ts";

const root = fileURLToPath(new URL("../../", import.meta.url)).replace(/\/$/, "");

export interface BuildOptions {
  readonly isCliOnly: boolean;
  /** Replaces the empty settings of base/release-settings.ts. */
  readonly release?: ReleaseSettings;
}

export interface Build {
  readonly directory: string;
  readonly bundledPackages: readonly BundledPackage[];
}

/**
 * Writes everything that a host needs, except Node.js, into dist/NAME. The sources are compiled because Node.js does
 * not strip types under node_modules. They are bundled because one file loads faster than a hundred.
 */
export async function buildPrograms(name: string, { isCliOnly, release }: BuildOptions): Promise<Build> {
  const directory = `${root}/dist/${name}`;
  // Build into a temporary directory first, so that a process that is running the previous build never sees partially
  // written files.
  const output = `${directory}-${process.pid}`;
  try {
    const bundledFiles = new Set<string>();
    for (const program of isCliOnly ? ["cli"] : ["cli", "daemon"])
      for (const file of await bundle(program, output, release)) bundledFiles.add(file);
    for (const file of await buildDashboard(output)) bundledFiles.add(file);
    if (!isCliOnly) copyHostFiles(output);
    cpSync(`${root}/LICENSE`, `${output}/LICENSE`);
    const bundledPackages = findPackageDirectories(bundledFiles).map(readPackage);
    writeFileSync(`${output}/THIRD-PARTY-LICENSES`, formatNotices(bundledPackages));
    rmSync(directory, { recursive: true, force: true });
    renameSync(output, directory);
    return { directory, bundledPackages };
  } finally {
    rmSync(output, { recursive: true, force: true });
  }
}

/** Bundles one binary and returns the bundled source files. Dynamically imported modules get separate output files. */
async function bundle(
  program: string,
  directory: string,
  release: ReleaseSettings | undefined,
): Promise<readonly string[]> {
  const build = await rolldown({
    cwd: root,
    input: { main: `${program}/main.ts` },
    platform: "node",
    plugins: [
      { name: "own-maps", transform: { filter: { id: /\/(node_modules|gen)\// }, handler: dropSourceMap } },
      {
        name: "release-settings",
        load: {
          filter: { id: /\/base\/release-settings\.ts$/ },
          handler: () => release && `export const releaseSettings = ${JSON.stringify(release)};`,
        },
      },
      {
        name: "lua-sources",
        load: {
          filter: { id: /\/ingress\/io\/lua-sources\.ts$/ },
          handler: async (id) => `export const luaSources = ${JSON.stringify((await import(id)).luaSources)};`,
        },
      },
    ],
    onLog: (_level, { message }) => {
      throw new Error(message);
    },
  });
  const { output } = await build.write({
    dir: directory,
    // Use CommonJS. Importing node:http as an ES module also loads Node's fetch implementation, which takes 35 ms.
    format: "cjs",
    // Put the code that most subcommands use into a single file, because each extra file slows down a short command by
    // 1%. Address parsing stays out, because it would add a package to every command.
    codeSplitting: {
      groups: [{ name: "common", test: /\/(base|cli|client)\/(?!compose\/|stack\/|ip\/)/, minShareCount: 8 }],
    },
    // Generate source maps, so that NODE_OPTIONS=--enable-source-maps gives readable stack traces.
    sourcemap: true,
    sourcemapExcludeSources: true,
    entryFileNames: `${program}/main.cjs`,
    chunkFileNames: (chunk) => getChunkName(program, chunk),
    // Emit only ASCII to save memory. V8 keeps the source text in memory, and uses two bytes per character if any
    // character is outside Latin-1.
    charset: "ascii",
    comments: { jsdoc: false },
  });
  await build.close();
  return output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : []));
}

/** Builds the dashboard UI and returns the bundled source files. */
async function buildDashboard(directory: string): Promise<readonly string[]> {
  // With any other value, Vite builds React's development version, which contains the paths of the source files.
  process.env["NODE_ENV"] = "production";
  const buildResult = await buildPages({
    configFile: `${root}/dashboard/ui/vite.config.ts`,
    logLevel: "error",
    build: { outDir: `${directory}/web` },
  });
  const outputs = "close" in buildResult ? [] : [buildResult].flat(); // Only a watch-mode build has a "close" method.
  return outputs.flatMap(({ output }) => output.flatMap((file) => (file.type === "chunk" ? file.moduleIds : [])));
}

/** Drops the source maps of npm packages, which would account for two thirds of the total source map size. */
function dropSourceMap(code: string): { code: string; map: { mappings: "" } } {
  return { code, map: { mappings: "" } };
}

/**
 * Names an output file. A dynamically imported module keeps its source path, so that stack traces identify the module.
 */
function getChunkName(program: string, { facadeModuleId }: PreRenderedChunk): string {
  // Do not use a dependency's source path as its file name, because npm omits node_modules directories when it packs a
  // package.
  if (facadeModuleId == null || facadeModuleId.includes("/node_modules/")) return `${program}/shared/[name].cjs`;
  return `${relative(root, facadeModuleId).replace(/\.ts$/, "")}.cjs`;
}

function copyHostFiles(directory: string): void {
  for (const name of ["apply-sysctl", "create-proxy-user", "find-node", "skein", "skeind", "start-standby-dns"])
    copyScript(`bin/${name}`, directory);
  // `skeind --install-systemd` reads these files. Keep them at the same relative paths as in a git clone.
  for (const path of ["deploy/systemd", "deploy/package/debian/sysctl.conf"]) {
    cpSync(`${root}/${path}`, `${directory}/${path}`, { recursive: true });
  }
}

function copyScript(path: string, directory: string): void {
  const text = readFileSync(`${root}/${path}`, "utf8");
  mkdirSync(dirname(`${directory}/${path}`), { recursive: true });
  writeFileSync(`${directory}/${path}`, text.replaceAll("/main.ts", "/main.cjs"));
  chmodSync(`${directory}/${path}`, 0o755);
}

function readPackage(directory: string): BundledPackage {
  const texts = readdirSync(directory).filter((name) => /^(licen[cs]e|notice|copying)/i.test(name));
  return {
    manifest: readFileSync(`${directory}/package.json`, "utf8"),
    licenses: texts.map((name) => readFileSync(`${directory}/${name}`, "utf8")),
  };
}
