import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { duplexPair } from "node:stream";
import { describe, expect, onTestFinished, test } from "vitest";
import { hasMountNamespaces } from "../../../../test/runner/host.ts";
import type { VolumeDirectory } from "../local-directory.ts";
import { findChanges, receiveChanges, sendChanges } from "./pass.ts";

const { signal } = new AbortController();
const mebibyte = 1024 ** 2;

function createDirectory(): VolumeDirectory {
  const directory = fs.mkdtempSync(`${tmpdir()}/skein-pass-`);
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  return directory as VolumeDirectory;
}

function createSparseFile(path: string, bytes: number): void {
  fs.writeFileSync(path, "head");
  fs.truncateSync(path, bytes);
}

async function transfer(source: VolumeDirectory, target: VolumeDirectory): Promise<void> {
  const { changes } = await findChanges(source, undefined, { isLive: false, settledBefore: 0, signal });
  const { paths, hasHoles, hasHugeFile } = changes;
  await sendChanges(
    source,
    paths,
    async (step) => {
      const [local, remote] = duplexPair({ autoDestroy: false }); // The same option as in `ChannelStream`.
      receiveChanges(target, remote, { step, isFinal: true, hasHoles, hasHugeFile }, signal).then(
        () => remote.end(),
        (error: Error) => local.destroy(error),
      );
      return local;
    },
    { isFinal: true, signal, onProgress: () => undefined },
  );
}

describe.runIf(hasMountNamespaces)("a transfer", () => {
  test.each([64 * 1024, 8 * mebibyte])(
    "overwrites the end of a file with zeros when the volume has a sparse file of %i bytes",
    async (sparseBytes) => {
      const [source, target] = [createDirectory(), createDirectory()];
      createSparseFile(`${source}/sparse`, sparseBytes);
      // PostgreSQL reuses its WAL segments like this.
      fs.writeFileSync(`${source}/segment`, Buffer.alloc(mebibyte, 1));
      await transfer(source, target);
      fs.writeFileSync(`${source}/segment`, randomBytes(mebibyte).fill(0, mebibyte - 3));
      await transfer(source, target);
      for (const name of ["segment", "sparse"])
        expect(fs.readFileSync(`${target}/${name}`).equals(fs.readFileSync(`${source}/${name}`)), name).toBe(true);
    },
  );

  test("stops when another writer has reduced the target's free space to the reserve", async () => {
    const target = createDirectory();
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=16m", "none", target]);
    onTestFinished(() => void execFileSync("umount", [target]));
    const [local, remote] = duplexPair();
    const request = { step: "rsync", isFinal: false, hasHoles: false, hasHugeFile: false } as const;
    const receiving = receiveChanges(target, remote, request, signal);
    // rsync sends its protocol version when it has started.
    local.once("data", () => fs.writeFileSync(`${target}/other`, Buffer.alloc(13 * mebibyte)));
    await expect(receiving).rejects.toThrow(/not enough disk space .*: the free space fell from/);
  });

  test("keeps a large hole when the file changes", async () => {
    const [source, target] = [createDirectory(), createDirectory()];
    for (const bytes of [8 * mebibyte, 16 * mebibyte]) {
      createSparseFile(`${source}/sparse`, bytes);
      await transfer(source, target);
      expect(fs.statSync(`${target}/sparse`).size).toBe(bytes);
      expect(fs.statSync(`${target}/sparse`).blocks).toBeLessThan(100);
    }
  });

  test("updates files in place when the holes are small", async () => {
    const [source, target] = [createDirectory(), createDirectory()];
    createSparseFile(`${source}/sparse`, 64 * 1024);
    fs.writeFileSync(`${source}/table`, "old");
    await transfer(source, target);
    const descriptor = fs.openSync(`${target}/table`, "r");
    onTestFinished(() => fs.closeSync(descriptor));
    fs.writeFileSync(`${source}/table`, "new");
    await transfer(source, target);
    expect(fs.readFileSync(descriptor, "utf8")).toBe("new");
  });
});
