import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { getErrorMessage } from "../../base/error.ts";
import { cacheDirectory } from "../images/cache.ts";
import { attempt } from "../tools/command.ts";
import { downloadBinaries } from "./newer-engine.ts";
import { findOnPath } from "./setup.ts";

/** The tests compare Skein with recordings of this major version, and use flags that Debian 12's CLI lacks. */
const minimumVersion = 28;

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
    await downloadBinaries(directory, "sid", ["docker-cli"]);
  } catch (error) {
    throw new Error(`install version ${minimumVersion} or later of the docker CLI: ${getErrorMessage(error)}`);
  }
}

async function isRecent(path: string): Promise<boolean> {
  if (!existsSync(path)) return false;
  const { stdout } = await attempt([path, "--version"]);
  return Number(/^Docker version (\d+)/.exec(stdout)?.[1]) >= minimumVersion;
}
