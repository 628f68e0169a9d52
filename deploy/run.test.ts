import { copyFileSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { attempt, type Output } from "./tools/command.ts";

/**
 * Runs `deploy/run` in a fresh clone. As on macOS, `npm ci` installs no Node.js package. The `node` on the PATH prints
 * its arguments.
 */
async function runWithoutBundledNode(system: string, nodeVersion: string, args = ["package", "cli"]): Promise<Output> {
  const root = realpathSync(mkdtempSync(`${tmpdir()}/skein-run-`));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const scripts = {
    "bin/uname": `echo ${system}`,
    "bin/npm": "mkdir node_modules",
    "bin/node": `if [ "$1" = --version ]; then echo ${nodeVersion}; else echo "node $*"; fi`,
    "package-lock.json": "",
    "deploy/run": "",
  };
  for (const [path, script] of Object.entries(scripts)) {
    mkdirSync(dirname(`${root}/${path}`), { recursive: true });
    writeFileSync(`${root}/${path}`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  copyFileSync(`${import.meta.dirname}/run`, `${root}/deploy/run`);
  const output = await attempt(["env", `PATH=${root}/bin:/usr/bin:/bin`, "sh", `${root}/deploy/run`, ...args]);
  return { ...output, stdout: output.stdout.replace(`${root}/`, "") };
}

test.each(["v24.1.0", "v30.0.0"])("uses Node.js %s from the PATH on macOS", async (version) => {
  const output = await runWithoutBundledNode("Darwin", version);
  expect(output).toMatchObject({ code: 0, stdout: "node -- deploy/package/main.ts cli\n" });
});

test("rejects a Node.js older than 24 on macOS", async () => {
  const stderr = expect.stringContaining("on Darwin, this command needs Node.js 24 or newer on the PATH");
  expect(await runWithoutBundledNode("Darwin", "v22.9.0")).toMatchObject({ code: 1, stdout: "", stderr });
});

test("does not use the Node.js from the PATH on Linux", async () => {
  const stderr = expect.stringContaining("there is no Node 24 package for this machine");
  expect(await runWithoutBundledNode("Linux", "v24.1.0")).toMatchObject({ code: 1, stdout: "", stderr });
});

test.each(["start --help", "start -h", "stop --help", "stop --purge -h"])(
  "`%s` only prints the usage",
  async (line) => {
    const output = await runWithoutBundledNode("Darwin", "v24.1.0", line.split(" "));
    expect(output).toMatchObject({ code: 0, stdout: expect.stringMatching(/^npm start .*\nnpm stop /), stderr: "" });
  },
);

test.each(["start --purge", "stop --purge m1"])("`%s` fails before anything is installed or run", async (line) => {
  const args = line.split(" ");
  const stderr = expect.stringMatching(`^skein: unknown argument "${args.at(-1)}"`);
  expect(await runWithoutBundledNode("Darwin", "v24.1.0", args)).toMatchObject({ code: 1, stdout: "", stderr });
});

test("`start` suggests the Compose file on macOS", async () => {
  const stderr = expect.stringMatching(/requires Linux.*docker compose -f deploy\/try\/compose.yml up/);
  expect(await runWithoutBundledNode("Darwin", "v24.1.0", ["start"])).toMatchObject({ code: 1, stdout: "", stderr });
});

test("passes --purge to `stop`", async () => {
  const output = await runWithoutBundledNode("Darwin", "v24.1.0", ["stop", "--purge"]);
  expect(output).toMatchObject({ code: 0, stdout: "node -- deploy/stop.ts --purge\n" });
});
