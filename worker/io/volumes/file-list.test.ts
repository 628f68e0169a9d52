import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { hasMountNamespaces } from "../../../test/runner/host.ts";
import { listVolumeFiles } from "./file-list.ts";
import type { VolumeDirectory } from "./local-directory.ts";

test.runIf(hasMountNamespaces)("counts neither holes nor reserved blocks as the space for a copy", async () => {
  const cwd = mkdtempSync(`${tmpdir()}/skein-list-`) as VolumeDirectory;
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const script = "truncate -s 50M sparse; head -c 1000000 /dev/urandom >table; fallocate --keep-size -l 20M table";
  execFileSync("sh", ["-ec", script], { cwd });
  const { diskBytes } = await listVolumeFiles(cwd, { isLive: false, signal: new AbortController().signal });
  expect(diskBytes / 1e6).toBeCloseTo(1, 0);
});
