import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { realClock } from "../../../base/io/real.ts";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import type { VolumeDirectory } from "../../io/volumes/local-directory.ts";
import { VolumeSnapshot } from "./snapshot.ts";

const { signal } = new AbortController();
const setUp = `mkdir -p a/b/c '#d' e v1; for f in a/x a/b/x a/b/c/x '#d/x' v1/x top; do echo "$f" >"$f"; done
: >a/empty; ln -s v1 link; mkfifo a/pipe`;
const changes = {
  "changed files": "echo new >a/b/x; echo new >top; echo new >'#d/x'; : >a/x; echo new >a/empty",
  "new entries": "mkdir -p a/b/n/m; echo new >a/b/n/m/x; ln -s x a/b/n/l; : >'#d/;y'",
  "removed entries": "rm -r a/b '#d/x' top",
  "a renamed directory": "mv a/b e/b",
  "new metadata": "chmod 700 a/b .; chown 7:8 a/b/c/x e; chown -h 9 link; chmod 600 a/pipe; touch -d @5 a/b/c",
  "a directory in place of a link or file": "rm link top; mkdir link top; echo new >link/x; echo new >top/x",
  "a file in place of a directory": "rm -r a/b link; echo new >a/b; echo new >link",
  "a link in place of a directory or file": "rm -r a/b top; ln -s ../v1 a/b; ln -s v1 top",
  "hard links": "ln a/x e/x; ln a/x a/b/y",
};

function describeTree(cwd: string): string {
  const script = String.raw`find . -printf '%P %y %m %U:%G %T@ %n %l\n' | sort; find . -type f -exec md5sum {} + | sort`;
  return execFileSync("sh", ["-c", script], { cwd, encoding: "utf8" });
}

describe.runIf(hasMountNamespaces)("a volume snapshot", () => {
  afterEach(() => void vi.restoreAllMocks());

  function createVolume() {
    const root = fs.mkdtempSync(`${tmpdir()}/skein-snapshot-`);
    onTestFinished(() => fs.rmSync(root, { recursive: true }));
    const paths = { volume: `${root}/volume` as VolumeDirectory, snapshot: `${root}/snapshot` as VolumeDirectory };
    fs.mkdirSync(paths.volume);
    // Makes all entries count as settled.
    vi.spyOn(realClock, "now").mockImplementation(() => Date.now() + 60_000);
    const snapshot = new VolumeSnapshot();
    return {
      paths,
      snapshot,
      change: (script: string) => execFileSync("sh", ["-ec", script], { cwd: paths.volume }),
      stage: async () => await snapshot.stage(paths, await snapshot.scan(paths.volume, signal), signal),
      async expectExactCapture(): Promise<void> {
        await snapshot.capture(paths, signal);
        expect(describeTree(paths.snapshot)).toBe(describeTree(paths.volume));
      },
    };
  }

  test.each(Object.entries(changes))("is exact after %s", async (_, script) => {
    for (const isStagedAgain of [false, true]) {
      const volume = createVolume();
      volume.change(setUp);
      await volume.stage();
      volume.change(script);
      if (isStagedAgain) await volume.stage();
      await volume.expectExactCapture();
    }
  });

  test.each(Object.entries({ ...changes, "no change": "true" }))(
    "releases only the busy files, and is exact again after %s",
    async (_, script) => {
      const volume = createVolume();
      volume.change(setUp);
      await volume.stage();
      volume.change("echo busy >a/b/x; echo busy >top");
      await volume.snapshot.capture(volume.paths, signal);
      await volume.snapshot.releaseBusyFiles(volume.paths.snapshot, signal);
      const exists = (path: string): boolean => fs.existsSync(`${volume.paths.snapshot}/${path}`);
      expect(["a/b/x", "top", "a/x"].filter(exists)).toEqual(["a/x"]);
      volume.change(script);
      await volume.stage();
      await volume.expectExactCapture();
    },
  );

  test("does not compare the whole volume during the pause", async () => {
    const volume = createVolume();
    volume.change(setUp);
    await volume.stage();
    volume.change(`${changes["changed files"]}; ${changes["new entries"]}; ${changes["a renamed directory"]}`);
    // A comparison of the unchanged directory would delete this file.
    fs.writeFileSync(`${volume.paths.snapshot}/v1/marker`, "");
    await volume.snapshot.capture(volume.paths, signal);
    expect(fs.readdirSync(`${volume.paths.snapshot}/v1`)).toContain("marker");
  });
});
