import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, utimesSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

/* Builds the UI on demand in a clone of the repository. Installed packages contain a built UI and no sources. */

const viteConfig = "dashboard/ui/vite.config.ts";
const outputDirectory = "dist/skein/web";
/** The UI's own files, the directories that it imports from, and the versions of its dependencies. */
const sources = [
  viteConfig,
  "dashboard/ui/index.html",
  "dashboard/ui/public",
  "dashboard/ui/src",
  "base",
  "client",
  "model",
  "scheduler",
  "package-lock.json",
];

/** Whether `root` is a clone whose UI has not been built, or was built before the last change to its sources. */
export function isBuildOutdated(root: string): boolean {
  if (!existsSync(join(root, viteConfig))) return false;
  const builtAt = statSync(join(root, outputDirectory, "index.html"), { throwIfNoEntry: false })?.mtimeMs;
  return builtAt === undefined || sources.some((path) => hasChangedSince(join(root, path), builtAt));
}

/** Directories are checked too, because removing a file changes only the modification time of its directory. */
function hasChangedSince(path: string, time: number): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return false;
  // The build's timestamp has a precision of one millisecond, while the timestamps of source files are more precise.
  if (Math.floor(stats.mtimeMs) > Math.round(time)) return true;
  return stats.isDirectory() && readdirSync(path).some((name) => hasChangedSince(join(path, name), time));
}

/** Builds the UI of a clone. If the build fails, the previous build is kept, and the error contains Vite's output. */
export async function buildFromSource(root: string, signal: AbortSignal): Promise<void> {
  const target = join(root, outputDirectory);
  // Build into a temporary directory, so that a process that is loading the previous build never sees partial files.
  const temporaryDirectory = join(root, `dist/web-${process.pid}`, "web");
  const startedAt = new Date();
  // Vite runs as a subprocess, because an import would add it to the bundled CLI.
  const vite = join(root, "node_modules/vite/bin/vite.js");
  const args = [
    vite,
    "build",
    "--config",
    join(root, viteConfig),
    "--configLoader=native", // The default loader writes to node_modules, which can belong to root.
    "--outDir",
    temporaryDirectory,
    "--logLevel",
    "error",
  ];
  try {
    await promisify(execFile)(process.execPath, args, { signal, env: { ...process.env, NODE_ENV: "production" } });
    // Use the start time as the build's timestamp, so that a source file saved during the build triggers another build.
    utimesSync(join(temporaryDirectory, "index.html"), startedAt, startedAt);
    rmSync(target, { recursive: true, force: true });
    mkdirSync(dirname(target), { recursive: true });
    renameSync(temporaryDirectory, target);
  } finally {
    rmSync(dirname(temporaryDirectory), { recursive: true, force: true });
  }
}
