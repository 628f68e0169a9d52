import { existsSync, mkdtempSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { setUpDockerCli } from "./docker-cli.ts";

/** Simulates a host that has this docker CLI and no Debian mirror. */
function createHost(version) {
  const directory = mkdtempSync(join(tmpdir(), "skein-docker-cli-"));
  writeFileSync(`${directory}/docker`, `#!/bin/sh\necho 'Docker version ${version}, build 1'\n`, { mode: 0o755 });
  writeFileSync(`${directory}/apt-get`, "#!/bin/sh\n", { mode: 0o755 });
  vi.stubEnv("PATH", `${directory}:${process.env["PATH"]}`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  return directory;
}

test("uses a recent docker CLI from any directory on the PATH", async () => {
  const directory = createHost("28.0.4");
  await setUpDockerCli(`${directory}/cache`);
  expect(readlinkSync(`${directory}/cache/docker`)).toBe(`${directory}/docker`);
});

test("names the required version if the CLI is too old and the download fails", async () => {
  const directory = createHost("20.10.24+dfsg1");
  await expect(setUpDockerCli(`${directory}/cache`)).rejects.toThrow(/install version 28 or later.*no Debian mirror/);
  expect(existsSync(`${directory}/cache`)).toBe(false);
});
