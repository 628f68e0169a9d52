import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { hasNetworkNamespaces, hasProgram } from "../../test/runner/host.ts";

const check = (PATH = process.env["PATH"]) =>
  spawnSync(process.execPath, [`${import.meta.dirname}/check-trial.ts`], { env: { PATH }, encoding: "utf8" });

test.runIf(hasNetworkNamespaces && hasProgram("nft"))("names a missing kernel option, and advises a VM", () => {
  expect(check()).toMatchObject({ status: 0, stderr: "" });
  const directory = mkdtempSync(`${tmpdir()}/skein-kernel-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const nft = execFileSync("sh", ["-c", "command -v nft"], { encoding: "utf8" }).trim();
  writeFileSync(`${directory}/nft`, `#!/bin/sh\ncase "$*" in *numgen*) exit 1; esac\nexec ${nft} "$@"\n`, {
    mode: 0o755,
  });
  const { status, stderr } = check(`${directory}:${process.env["PATH"]}`);
  expect([status, stderr.match(/CONFIG_\w+/g)]).toEqual([1, ["CONFIG_NFT_NUMGEN"]]);
  expect(stderr).toContain("Debian or Ubuntu VM");
});
