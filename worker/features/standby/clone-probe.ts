import { constants, copyFile, open, rename, rm, stat, statfs } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { assertPresent } from "../../../base/assert.ts";
import type { Clock } from "../../../base/clock.ts";
import { ignoreMissingFile } from "../../../base/io/missing-file.ts";
import type { Log } from "../../io/log.ts";
import { enterVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { PathList } from "../../io/volumes/path-list.ts";
import { spawnInVolume } from "../../io/volumes/process.ts";
import { runOnFiles } from "./copy-entries.ts";
import type { SnapshotPaths } from "./patch-files.ts";

/*
 * Finds out whether files can be cloned, and how long that would take. A clone blocks the writes to its file, so
 * rehearsing it on the task's files would be a pause itself. Its duration is proportional to the number of extents, so
 * a sample file stands in for them.
 */

/** No volume's name starts with a dot. */
const [probeName, sampleName] = [".clone", ".clone-sample"];
const sampleExtents = 2_000;
/** An estimate that is slightly too low would cause a pause in vain. */
const safetyFactor = 1.2;

/** filefrag would wait forever if the task had replaced a file with a named pipe. */
const countScript = String.raw`command -v filefrag >/dev/null || exit 127
timeout 60 xargs --null filefrag -e -- | grep --count '^ *[0-9]*: *[0-9]*\.\.'`;

export class CloneProbe {
  readonly #clock: Pick<Clock, "monotonic">;
  readonly #log: Log;
  #hasWarned = false;

  constructor(clock: Pick<Clock, "monotonic">, log: Log) {
    this.#clock = clock;
    this.#log = log;
  }

  /** Tries to clone the first of the files. The type of the file system does not show whether reflinks are enabled. */
  async canClone({ volume, snapshot }: SnapshotPaths, files: PathList, signal: AbortSignal): Promise<boolean> {
    const [first] = files;
    if (first === undefined) return false;
    const sample = new PathList();
    sample.add(first);
    const probe = join(dirname(snapshot), probeName);
    const clone = ["cp", "--reflink=always", "--no-dereference", "--remove-destination", "--", "{}", probe];
    try {
      return await runOnFiles(
        snapshot,
        enterVolume(volume, "ro", ["xargs", "--null", "-I{}", ...clone]),
        sample,
        signal,
      );
    } finally {
      await rm(probe, { force: true });
    }
  }

  /** Returns how long it would take to clone the files, or 0 if that is unknown. */
  async estimateMs(paths: SnapshotPaths, files: PathList, signal: AbortSignal): Promise<number> {
    const extents = await countExtents(paths.volume, files, signal);
    if (extents === undefined && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#log("warn", "failed to predict the pause of a standby copy: install e2fsprogs, which provides filefrag");
    }
    // Timing the sample would take longer than cloning these files.
    if (extents === undefined || extents < sampleExtents) return 0;
    return (extents / sampleExtents) * safetyFactor * (await this.#timeSample(dirname(paths.snapshot)));
  }

  /** Returns the median of three runs, so that a single delay does not count. */
  async #timeSample(storage: string): Promise<number> {
    const sample = join(storage, sampleName);
    if ((await ignoreMissingFile(stat(sample))) === undefined) await writeSample(sample, join(storage, probeName));
    // The clones are deleted together, because XFS frees a file in the background, which would slow the next run.
    const clones = [1, 2, 3].map((run) => join(storage, `${probeName}-${run}`));
    const timesMs = [];
    try {
      for (const clone of clones) {
        const startedAt = this.#clock.monotonic();
        await copyFile(sample, clone, constants.COPYFILE_FICLONE_FORCE);
        timesMs.push(this.#clock.monotonic() - startedAt);
      }
    } finally {
      for (const clone of clones) await rm(clone, { force: true });
    }
    return assertPresent(timesMs.sort((left, right) => left - right)[1], "the median");
  }
}

/** Returns undefined without filefrag. A file counts as 0 if it has vanished, or its file system reports no extents. */
async function countExtents(
  volume: VolumeDirectory,
  files: PathList,
  signal: AbortSignal,
): Promise<number | undefined> {
  if (files.isEmpty) return 0;
  const { child, exit } = spawnInVolume(volume, ["sh", "-c", countScript], { access: "ro", signal });
  Readable.from(files.encode()).pipe(assertPresent(child.stdin, "the input of xargs"));
  const [count, { code }] = await Promise.all([text(assertPresent(child.stdout, "the output of grep")), exit]);
  signal.throwIfAborted();
  return code === 127 ? undefined : Number(count);
}

/** Overwrites every other block while a clone exists, which makes each block an extent. */
async function writeSample(path: string, temporaryPath: string): Promise<void> {
  const { bsize } = await statfs(dirname(path));
  const [block, clone] = [Buffer.alloc(bsize, 1), `${temporaryPath}-1`];
  const file = await open(temporaryPath, "w", 0o600);
  try {
    await file.writeFile(Buffer.alloc(sampleExtents * bsize, 2));
    await copyFile(temporaryPath, clone, constants.COPYFILE_FICLONE_FORCE);
    for (let index = 0; index < sampleExtents; index += 2) await file.write(block, 0, bsize, index * bsize);
    await file.sync();
  } finally {
    await file.close();
    await rm(clone, { force: true });
  }
  await rename(temporaryPath, path);
}
