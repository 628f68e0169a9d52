import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { IngressProxy } from "./proxy.ts";
import { createProxy, createRoute, startTask } from "./test/harness.ts";

/** Starts a proxy from private copies of HAProxy and of OpenSSL's library. */
async function startFromCopies() {
  const { options, get, getWorkerPid, warnings } = createProxy();
  const directory = `${dirname(options.directory)}/package`;
  mkdirSync(directory);
  // `options.binary` may be a script.
  const installed = execFileSync("sh", ["-c", "command -v haproxy"], { encoding: "utf8" }).trim();
  const [ssl = ""] = /\/\S+\/libssl\.so\S*/.exec(execFileSync("ldd", [installed], { encoding: "utf8" })) ?? [];
  const files = { binary: `${directory}/haproxy`, library: `${directory}/${basename(ssl)}` };
  copyFileSync(installed, files.binary);
  copyFileSync(ssl, files.library);
  const binary = `${directory}/start`;
  writeFileSync(binary, `#!/bin/sh\nLD_LIBRARY_PATH=${directory} exec ${files.binary} "$@"\n`, { mode: 0o755 });
  const proxy = new IngressProxy({ ...options, binary });
  const serve = async (name: string) =>
    proxy.apply({
      routes: [createRoute("a.test", [await startTask(name)]), createRoute("b.test", [], { users: ["ann:$6$a$b"] })],
      certificates: [],
      trustedProxies: [],
    });
  await serve("first");
  const passwords = `${options.directory}/config-passwords`;
  const listCheckerPids = () =>
    readdirSync(passwords).flatMap((file) =>
      file.endsWith(".pid") ? readFileSync(`${passwords}/${file}`, "utf8") : [],
    );
  onTestFinished(() => proxy.remove());
  return { listCheckerPids, files, proxy, serve, get, getWorkerPid, warnings };
}

test.each(["binary", "library"] as const)(
  "reloads HAProxy and its password checkers when a package update replaces its %s",
  async (kind) => {
    const { files, proxy, serve, get, getWorkerPid, listCheckerPids } = await startFromCopies();
    const [checker] = listCheckerPids();
    expect(await proxy.isHealthy()).toBe(true);
    copyFileSync(files[kind], `${files[kind]}.new`);
    renameSync(`${files[kind]}.new`, files[kind]);
    expect(await proxy.isHealthy()).toBe(false);
    await serve("second");
    expect(readFileSync(`/proc/${getWorkerPid()}/maps`, "utf8")).toContain(`${files[kind]}\n`);
    expect([await proxy.isHealthy(), (await get("http://a.test/")).body]).toEqual([true, "second /"]);
    await expect.poll(listCheckerPids).toEqual([expect.not.stringMatching(`^${checker}$`)]);
  },
);

test("keeps updating the running HAProxy while its binary is missing", async () => {
  const { files, proxy, serve, get, warnings } = await startFromCopies();
  rmSync(files.binary);
  await serve("second");
  expect([await proxy.isHealthy(), (await get("http://a.test/")).body]).toEqual([true, "second /"]);
  expect(warnings).toEqual([expect.stringContaining("failed to reload HAProxy after an update")]);
});
