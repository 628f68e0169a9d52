import { spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";

test("reports a full disk in one line when it cannot write its output", () => {
  const full = openSync("/dev/full", "w");
  onTestFinished(() => closeSync(full));
  const args = [`${import.meta.dirname}/main.ts`, "backup", "export", "--help"];
  const { status, stderr } = spawnSync(process.execPath, args, { stdio: ["ignore", full, "pipe"], encoding: "utf8" });
  expect([status, stderr]).toEqual([1, "failed to write to standard output: ENOSPC: no space left on device, write\n"]);
}, 60_000);
