import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Clock, Instant } from "../../../base/clock.ts";
import { sum } from "../../../base/collections.ts";
import { wait } from "../../../base/io/wait.ts";
import { pathEncoding } from "../../io/volumes/file-list.ts";
import { confineToVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";

/*
 * restic skips a file whose size and timestamps are the same as in the parent snapshot. This can miss changes if the
 * application was running when the parent snapshot was taken. There are two reasons: timestamps are coarse, and a write
 * through mmap updates them only if the page was clean. Skein therefore updates the change time (ctime) of recently
 * changed files before the final pass of a backup, so that restic reads them again.
 */

/**
 * Linux writes a dirty page back to disk within half of this time. While a memory-mapped page is dirty, further
 * writes to it do not update the file's timestamps.
 */
const dirtyPageWindowMs = 60_000;
/** Covers coarse timestamps, and a write that has updated them but is still copying its data. */
const timestampMarginMs = 2_000;
/** restic reads this much again in about the time that it takes to avoid that. */
const maxReread = { files: 2_000, bytes: 100_000_000 };

/** Files that have changed since the returned time may have dirty pages. */
export function getDirtyPageTime(now: Instant): Instant {
  return now - dirtyPageWindowMs;
}

/** Like `getDirtyPageTime` for an unchanged volume. Only the files that its last pause has marked can have dirty pages. */
export function getLastPauseTime(snapshotTime: Instant, now: Instant): Instant {
  return Math.max(getDirtyPageTime(now), snapshotTime - timestampMarginMs);
}

/** Returns a time such that the timestamps will show every further change to the files that are older. */
export async function findSettledTime(
  directories: readonly VolumeDirectory[],
  { clock, signal }: { readonly clock: Pick<Clock, "now">; readonly signal: AbortSignal },
): Promise<Instant> {
  const since = getDirtyPageTime(clock.now());
  const lists = await Promise.all(
    directories.map((each) => find(each, since, ["-type", "f", "-printf", "%s\\0"], signal)),
  );
  const sizes = lists.flat().map(Number);
  if (sizes.length <= maxReread.files && sum(sizes) <= maxReread.bytes) return since;
  // A flush makes all pages clean, so the pause need not read the files of an import again.
  const settledAt = clock.now();
  await wait(timestampMarginMs, signal);
  await promisify(execFile)("sync", ["-f", ...directories], { signal });
  return settledAt;
}

/** Whether a file, a directory or another entry has changed after that time. */
export async function hasChanges(directory: VolumeDirectory, since: Instant, signal: AbortSignal): Promise<boolean> {
  return (await find(directory, since, ["-print0", "-quit"], signal)).length > 0;
}

/** Returns the relative paths of the regular files that have changed after that time, in `pathEncoding`. */
export function findRecentFiles(
  directory: VolumeDirectory,
  since: Instant,
  signal: AbortSignal,
): Promise<readonly string[]> {
  return find(directory, since, ["-type", "f", "-print0"], signal);
}

async function find(
  directory: VolumeDirectory,
  since: Instant,
  action: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  // Exit code 1 is expected, because the application may remove files while the directory tree is being read.
  const command = [
    "sh",
    "-c",
    'find . -xdev "$@" 2>/dev/null || [ $? = 1 ]',
    "sh",
    "-newerct",
    `@${since / 1_000}`,
    ...action,
  ];
  return (await runInDirectory(directory, { command, access: "ro", input: "" }, signal)).split("\0").slice(0, -1);
}

/**
 * Immutable and append-only files reject the change. That is harmless: an immutable file cannot change, and restic
 * detects an append by the new size. The other tolerated errors mean that a directory has been replaced.
 */
const touchScript = `errors=$(xargs -0 touch -a -c -h -- 2>&1) && exit
[ $? = 123 ] && ! printf '%s\\n' "$errors" | grep -vE 'not permitted$|Not a directory$|symbolic links$' | head -n 3 | grep . >&2`;

/** Updates the change time (ctime) of the files, by setting their access time. Call this while the application is paused or stopped. */
export async function updateChangeTimes(
  directory: VolumeDirectory,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (paths.length > 0)
    await runInDirectory(
      directory,
      { command: ["sh", "-c", touchScript], access: "rw", input: paths.join("\0") },
      signal,
    );
}

async function runInDirectory(
  cwd: VolumeDirectory,
  {
    command,
    access,
    input,
  }: { readonly command: readonly string[]; readonly access: "ro" | "rw"; readonly input: string },
  signal: AbortSignal,
): Promise<string> {
  // skeind always runs as root, but unit tests may not.
  const [program = "", ...args] = process.getuid?.() === 0 ? confineToVolume(cwd, access, command) : command;
  const env = { PATH: process.env["PATH"], LC_ALL: "C" };
  const options = {
    cwd,
    env,
    signal,
    killSignal: "SIGKILL",
    encoding: pathEncoding,
    maxBuffer: Number.POSITIVE_INFINITY,
  } as const;
  const running = promisify(execFile)(program, args, options);
  // A broken pipe means that the command has failed, and its exit code then shows the cause.
  running.child.stdin?.on("error", () => undefined).end(input, pathEncoding);
  try {
    return (await running).stdout;
  } catch (error) {
    signal.throwIfAborted();
    const { stderr } = error as { readonly stderr?: string }; // `execFile` adds this field to its errors.
    throw stderr ? new Error(`failed to check the recently changed files: ${stderr.trim()}`) : error;
  }
}
