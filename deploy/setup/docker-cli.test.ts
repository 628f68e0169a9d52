import { existsSync, mkdtempSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { hasRecordedDockerCli, setUpDockerCli } from "./docker-cli.ts";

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

test.each([
  ["26.1.5+dfsg1", false],
  ["28.0.4", true],
  ["29.5.2", false],
])("uses docker CLI %s from the PATH (verifies the recordings: %s)", async (version, isRecorded) => {
  const directory = createHost(version);
  expect(await hasRecordedDockerCli(`${directory}/docker`)).toBe(isRecorded);
  await setUpDockerCli(`${directory}/cache`);
  expect(readlinkSync(`${directory}/cache/docker`)).toBe(`${directory}/docker`);
});

test("names the required version if the CLI is too old and the download fails", async () => {
  const directory = createHost("20.10.24+dfsg1");
  await expect(setUpDockerCli(`${directory}/cache`)).rejects.toThrow(/install version 26 or later.*no Debian mirror/);
  expect(existsSync(`${directory}/cache`)).toBe(false);
});
