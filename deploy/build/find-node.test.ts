import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { attempt, type Output, run } from "../tools/command.ts";

/* Runs bin/skein in a chroot that has BusyBox but no glibc, like Alpine. */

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
