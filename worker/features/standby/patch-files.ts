import { Readable } from "node:stream";
import { assertPresent } from "../../../base/assert.ts";
import { splitRecords } from "../../io/volumes/file-list.ts";
import { enterVolume, type VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { PathList } from "../../io/volumes/path-list.ts";
import { createExitError, spawnInVolume } from "../../io/volumes/process.ts";

export interface SnapshotPaths {
  readonly volume: VolumeDirectory;
  readonly snapshot: VolumeDirectory;
}

/**
 * Runs in its own process, because only a process can be confined to the volumes. It compares the bytes themselves,
 * which is several times faster than rsync's checksums, and needs no state that a crash could invalidate.
 *
 * It prints each path after "+" if it has patched the copy, and after "-" if the file must be copied in another way.
 */
const patchScript = String.raw`
const fs = require("node:fs");
const { O_RDONLY, O_RDWR, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
const [blockBytes, chunkBytes] = [4096, 262144];
const [wanted, found] = [Buffer.alloc(chunkBytes), Buffer.alloc(chunkBytes)];
function write(copy, start, end, position) {
  while (start < end) start += fs.writeSync(copy, wanted, start, end - start, position + start);
}
function patch(file, copy) {
  const stats = [fs.fstatSync(file), fs.fstatSync(copy)];
  // A write to a copy with hard links would also change files that the volume no longer links to this file.
  if (!stats.every((each) => each.isFile() && each.nlink === 1)) return false;
  const { size, blocks } = stats[0];
  // A sparse file's copy grows by a hole, so that zeros are not written.
  if (blocks * 512 < size) fs.ftruncateSync(copy, size);
  let position = 0;
  while (position < size) {
    const length = fs.readSync(file, wanted, 0, Math.min(chunkBytes, size - position), position);
    if (length === 0) break;
    const known = fs.readSync(copy, found, 0, length, position);
    const isSame = (start, end) => end <= known && wanted.compare(found, start, end, start, end) === 0;
    if (!isSame(0, length)) {
      let changedFrom = 0;
      for (let start = 0; start < length; start += blockBytes) {
        const end = Math.min(start + blockBytes, length);
        if (!isSame(start, end)) continue;
        write(copy, changedFrom, start, position);
        changedFrom = end;
      }
      write(copy, changedFrom, length, position);
    }
    position += length;
  }
  if (fs.fstatSync(copy).size !== position) fs.ftruncateSync(copy, position);
  return true;
}
function open(directory, path, flags) {
  try {
    return fs.openSync(Buffer.concat([Buffer.from(directory + "/"), Buffer.from(path, "latin1")]), flags | O_NOFOLLOW | O_NONBLOCK);
  } catch {
    return undefined;
  }
}
(async () => {
  let input = "";
  for await (const text of process.stdin.setEncoding("latin1")) input += text;
  for (const path of input.split("\0").slice(0, -1)) {
    const pair = [open(".", path, O_RDONLY), open(process.argv[1], path, O_RDWR)];
    const isPatched = !pair.includes(undefined) && patch(...pair);
    for (const descriptor of pair) if (descriptor !== undefined) fs.closeSync(descriptor);
    process.stdout.write((isPatched ? "+" : "-") + path + "\0", "latin1");
  }
})().catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
`;

/**
 * Writes the blocks that differ into the snapshot's existing copies of the files, without their attributes. A file
 * without a suitable copy is `skipped`. Throws if a read or write fails.
 */
export async function patchFiles(
  { volume, snapshot }: SnapshotPaths,
  files: PathList,
  signal: AbortSignal,
): Promise<{ readonly patched: PathList; readonly skipped: PathList }> {
  const [patched, skipped] = [new PathList(), new PathList()];
  if (files.isEmpty) return { patched, skipped };
  const command = enterVolume(volume, "ro", [process.execPath, "--disable-sigusr1", "-e", patchScript, snapshot]);
  const { child, exit } = spawnInVolume(snapshot, command, { access: "rw", signal });
  Readable.from(files.encode()).pipe(assertPresent(child.stdin, "the input of the comparison"));
  for await (const record of splitRecords(assertPresent(child.stdout, "the output of the comparison")))
    (record.startsWith("+") ? patched : skipped).add(record.slice(1));
  const result = await exit;
  signal.throwIfAborted();
  if (result.code !== 0) throw createExitError("the comparison of files", result);
  return { patched, skipped };
}
