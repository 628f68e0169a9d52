import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, test } from "vitest";
import { inspectHostPath, listFilledPaths } from "./host-path.ts";

test.for(["nfs4", "cifs", "ceph", "fuse.glusterfs"])("recognizes the paths on %s", async (type, { onTestFinished }) => {
  const root = realpathSync(mkdtempSync(`${tmpdir()}/skein-paths-`));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of ["my nas/app", "my nas/disk", "my nas2"]) mkdirSync(`${root}/${path}`, { recursive: true });
  symlinkSync(`${root}/my nas/app`, `${root}/link`);
  const mounts = [
    ["/", "ext4"],
    [`${root}/my\\040nas`, "autofs"],
    [`${root}/my\\040nas`, type],
    [`${root}/my\\040nas/disk`, "xfs"],
  ];
  writeFileSync(`${root}/mountinfo`, mounts.map(([point, fs]) => `1 1 0:1 / ${point} rw - ${fs} source rw\n`).join(""));
  const paths = ["my nas/app", "link", "my nas/disk", "my nas2", "mountinfo", "absent"].map(
    (path) => `${root}/${path}`,
  );
  const kinds = await Promise.all([...paths, "/dev/null"].map((path) => inspectHostPath(path, `${root}/mountinfo`)));
  expect(kinds).toEqual(["network", "network", "directory", "directory", "file", "missing", "special"]);
});

test("finds the directories and the single files that are not empty", async ({ onTestFinished }) => {
  const root = mkdtempSync(`${tmpdir()}/skein-paths-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(`${root}/new`);
  writeFileSync(`${root}/touched`, "");
  writeFileSync(`${root}/app.db`, "rows");
  const paths = ["", "/new", "/touched", "/app.db", "/absent"].map((path) => root + path);
  expect(await listFilledPaths(paths)).toEqual([root, `${root}/app.db`]);
});
