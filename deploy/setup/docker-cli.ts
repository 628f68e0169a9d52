import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { getErrorMessage } from "../../base/error.ts";
import { cacheDirectory } from "../images/cache.ts";
import { attempt } from "../tools/command.ts";
import { downloadBinaries } from "./newer-engine.ts";
import { findOnPath } from "./setup.ts";

/** Debian 13's version. The tests use flags that Debian 12's CLI lacks. */
const minimumVersion = 26;
/** The major version whose requests and output are recorded in cli/test/. */
const recordedVersion = 28;

/** Contains only `docker`, so it can come first on the PATH. */
export const dockerCliDirectory = `${cacheDirectory}/docker-cli-${process.arch}`;

/** The stock docker CLI that the tests run. Until `setUpDockerCli` has run, it is a manual installation, if any. */
export const docker = existsSync(`${dockerCliDirectory}/docker`)
  ? `${dockerCliDirectory}/docker`
  : "/usr/local/bin/docker";

/** Links to the installed docker CLI if it is recent enough, or else downloads one. The installed CLI is not changed. */
export async function setUpDockerCli(directory = dockerCliDirectory): Promise<void> {
  if (await isRecent(`${directory}/docker`)) return;
  rmSync(directory, { recursive: true, force: true });
  const installed = await findOnPath("docker");
  if (await isRecent(installed)) {
    mkdirSync(directory, { recursive: true });
    symlinkSync(installed, `${directory}/docker`);
    return;
  }
  try {
    await downloadBinaries(directory, "trixie", ["docker-cli"]);
  } catch (error) {
    throw new Error(`install version ${minimumVersion} or later of the docker CLI: ${getErrorMessage(error)}`);
  }
}

/** Whether `docker` can verify the recordings. Other major versions send slightly different requests. */
export async function hasRecordedDockerCli(path = docker): Promise<boolean> {
  return (await readMajorVersion(path)) === recordedVersion;
}

async function isRecent(path: string): Promise<boolean> {
  return (await readMajorVersion(path)) >= minimumVersion;
}

/** Returns 0 if the path is not a docker CLI. */
export async function readMajorVersion(path: string): Promise<number> {
  if (!existsSync(path)) return 0;
  const { stdout } = await attempt([path, "--version"]);
  return Number(/^Docker version (\d+)/.exec(stdout)?.[1] ?? 0);
}
