import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { afterEach, beforeEach, expect, test } from "vitest";
import { BackupNode } from "../test/node.ts";

/* restic lists a dangling symbolic link but cannot open it, just like a file that was deleted in between. */

const id = "a".repeat(64);
let node: BackupNode;
let snapshotIds: readonly string[];
beforeEach(async () => {
  node = await BackupNode.create();
  writeFileSync(node.path("data", "rows"), "orders");
  ({ snapshotIds } = await node.run({ kind: "volumes", volumes: [{ name: "data", tags: ["kept"] }] }));
});
afterEach(() => node.close());

test("lists the remaining snapshots when a prune deletes one during the listing", async () => {
  const file = `${node.repository}/snapshots/${id}`;
  node.wrapRestic(`case "$*" in *" snapshots "*) rm ${file} 2>/dev/null || ln -s deleted ${file} ;; esac`);
  expect(await node.list("kept")).toHaveLength(1);
});

test.each([
  ["a directory", "open /target/snapshots/aa: no such file or directory", 2],
  ["SFTP", "file does not exist", 2],
  ["S3", "The specified key does not exist.", 2],
  ["an unreachable server", "dial tcp: connection refused", 1],
])("restarts the listing at most once for a snapshot that cannot be read from %s", async (_, cause, attempts) => {
  node.wrapRestic(`case "$*" in *" snapshots "*)
    printf x >>${node.directory}/attempts
    echo 'Load(<snapshot/aaaaaaaaaa>, 0, 0) returned error, retrying after 1s: ${cause}' >&2 ;;
  esac`);
  expect(await node.list("kept")).toHaveLength(1);
  expect(readFileSync(`${node.directory}/attempts`)).toHaveLength(attempts);
});

test("does not wait for restic's retries when a lock is released before it is read", async () => {
  const file = `${node.repository}/locks/${id}`;
  mkdirSync(`${node.repository}/locks`, { recursive: true });
  symlinkSync("deleted", file);
  // The retries never end, so the job completes only if Skein stops the command.
  node.wrapRestic(`case "$*" in
    *" tag "*) if [ -L ${file} ]; then echo "repository is already locked" >&2; exit 1; fi ;;
    *" cat lock "*)
      rm ${file}
      echo 'Load(<lock/aaaaaaaaaa>, 0, 0) returned error, retrying after 1s: open ${file}: no such file or directory' >&2
      exec tail -f /dev/null ;;
  esac`);
  expect(await node.run({ kind: "commit", snapshotIds })).toMatchObject({ state: "complete" });
});

test("starts a backup again when another process releases its lock while restic reads it", async () => {
  const file = `${node.repository}/locks/${id}`;
  mkdirSync(`${node.repository}/locks`, { recursive: true });
  // The first attempt creates the link, and only a second attempt removes it.
  node.wrapRestic(`case "$*" in *" backup "*) rm ${file} 2>/dev/null || ln -s deleted ${file} ;; esac`);
  await node.run({ kind: "volumes", volumes: [{ name: "data", tags: ["again"] }] });
  expect(readdirSync(`${node.repository}/locks`)).toEqual([]);
  expect(await node.list("again")).toHaveLength(1);
});
