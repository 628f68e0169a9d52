import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { attempt, type Output, run } from "../tools/command.ts";

test.each(["skein", "skeind"])("bin/%s names the command to run in a clone without node_modules", async (name) => {
  const root = realpathSync(mkdtempSync(`${tmpdir()}/skein-clone-`));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of ["bin", "tsconfig.json"])
    cpSync(new URL(`../../${path}`, import.meta.url), `${root}/${path}`, { recursive: true });
  const stderr = `${name}: the npm packages of this clone are not installed. Run "npm ci" in ${root}, and try again.\n`;
  expect(await attempt([`${root}/bin/${name}`, "--help"])).toEqual({ code: 1, stdout: "", stderr });
});

// Runs bin/skein in a chroot that has BusyBox but no glibc, like Alpine.
describe.runIf(process.getuid?.() === 0)("without glibc", () => {
  let root: string;

  beforeEach(async () => {
    root = mkdtempSync(`${tmpdir()}/skein-musl-`);
    const bundled = `${root}/skein/node_modules/node-linux-${process.arch}/bin`;
    for (const directory of [`${root}/bin`, `${root}/dev`, bundled]) mkdirSync(directory, { recursive: true });
    writeFileSync(`${root}/dev/null`, "");
    cpSync((await run(["sh", "-c", "command -v busybox"])).stdout.trim(), `${root}/bin/busybox`, { dereference: true });
    for (const name of ["sh", "readlink", "cat"]) symlinkSync("busybox", `${root}/bin/${name}`);
    cpSync(new URL("../../bin", import.meta.url), `${root}/skein/bin`, { recursive: true });
    // Use `env` as a small substitute for Node.js, because it also needs glibc's dynamic loader.
    cpSync("/usr/bin/env", `${bundled}/node`, { dereference: true });
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const runSkein = (): Promise<Output> =>
    attempt(["chroot", root, "/skein/bin/skein"], { env: { PATH: `/bin:${process.env["PATH"]}` } });
  const installNode = (version: string): void =>
    writeFileSync(`${root}/bin/node`, `#!/bin/sh\necho ${version} "$@"\n`, { mode: 0o755 });

  test("falls back to the Node.js on the PATH", async () => {
    installNode("v24.1.0");
    expect(await runSkein()).toEqual({ code: 0, stdout: "v24.1.0 -- /skein/cli/main.ts\n", stderr: "" });
  });

  test("explains what to install when Node.js is missing from the PATH or is too old", async () => {
    expect(await runSkein()).toMatchObject({ code: 1, stderr: expect.stringMatching(/has none.*musl.*32-bit/s) });
    installNode("v22.3.0");
    expect(await runSkein()).toMatchObject({ code: 1, stderr: expect.stringContaining("the PATH has v22.3.0") });
  });
});
