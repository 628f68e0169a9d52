import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { runSupervisedProcess } from "../../features/backups/restic/process.ts";
import type { VolumeDirectory } from "../volumes/local-directory.ts";
import { runInVolume } from "../volumes/process.ts";

const argv = ["/bin/cat", "/proc/self/oom_score_adj"];

test("gives backup commands the highest OOM score", async ({ signal }) => {
  const lines: string[] = [];
  const onLine = (line: string): void => void lines.push(line);
  await runSupervisedProcess({ argv, env: {}, cwd: "/", onLine, onErrorLine: onLine, signal });
  expect(lines).toEqual(["1000"]);
});

test.runIf(hasMountNamespaces)("gives commands in a volume the highest OOM score", async ({ signal }) => {
  const directory = mkdtempSync(`${tmpdir()}/skein-oom-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  expect(await runInVolume(directory as VolumeDirectory, argv, signal)).toBe("1000\n");
});
