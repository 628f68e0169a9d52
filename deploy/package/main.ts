import { mkdtempSync, rmSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { parseArgs } from "node:util";
import { getErrorMessage } from "../../base/error.ts";
import { version } from "../../base/version.ts";
import { repositoryRoot } from "../lab/plan.ts";
import { attempt, run } from "../tools/command.ts";
import { architectures, parseArchitecture } from "./architecture.ts";
import { buildDeb } from "./deb.ts";
import { buildRpm } from "./rpm.ts";
import { type Release, stagePackage } from "./staging.ts";

const usage = `Usage: npm run package -- [--format deb|rpm] [--arch amd64|arm64] [--all]

Writes packages with everything that a node needs, including Node.js, into dist/, and prints their paths.
The default is the Debian package for this host's architecture. --format and --arch can be repeated.
--all builds every format for every architecture. Another architecture's Node.js is downloaded with npm.
`;

const formats = [
  { name: "deb", build: buildDeb, tool: "dpkg-deb", fix: "install the package dpkg" },
  { name: "rpm", build: buildRpm, tool: "rpmbuild", fix: "install the package rpm (Debian) or rpm-build (RHEL)" },
] as const;
type Format = (typeof formats)[number];

const dist = `${repositoryRoot}/dist`;

try {
  await main();
} catch (error) {
  process.stderr.write(`failed to build the package: ${getErrorMessage(error)}\n`);
  process.exitCode = 1;
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      format: { type: "string", multiple: true, default: ["deb"] },
      arch: { type: "string", multiple: true, default: [process.arch] },
      all: { type: "boolean" },
      help: { type: "boolean", short: "h" },
    },
  });
  if (values.help === true) {
    process.stdout.write(usage);
    return;
  }
  if (process.platform !== "linux")
    throw new Error(
      'this command needs Linux: run it in a container, as described in "Install on servers" in README.md',
    );
  const chosenFormats = values.all === true ? formats : values.format.map(parseFormat);
  const chosenArchitectures = values.all === true ? architectures : values.arch.map(parseArchitecture);
  for (const { tool, fix } of chosenFormats) {
    if ((await attempt([tool, "--version"])).code !== 0) throw new Error(`${tool} is missing: ${fix}`);
  }
  await run([process.execPath, `${repositoryRoot}/deploy/build/main.ts`]);
  const release = await describeRelease();
  for (const { build } of chosenFormats) {
    for (const architecture of chosenArchitectures) {
      const root = mkdtempSync(`${dist}/staged-`);
      try {
        process.stdout.write(`${await build(await stagePackage(root, architecture, release), dist)}\n`);
      } finally {
        rmSync(root, { recursive: true, force: true });
      }
    }
  }
}

function parseFormat(name: string): Format {
  const found = formats.find((format) => format.name === name);
  if (found === undefined) throw new Error(`unsupported format "${name}": use --format deb or --format rpm`);
  return found;
}

/**
 * Reads the maintainer from Debian's environment variables. If they are not set, uses the author of the last commit, or
 * else the current user.
 */
async function describeRelease(): Promise<Release> {
  const commit = await attempt(["git", "-C", repositoryRoot, "log", "-1", "--format=%an <%ae>%n%aD"]);
  const { username } = userInfo();
  const currentUser = [`${username} <${username}@${hostname()}>`, (await run(["date", "-R"])).stdout.trim()];
  const [author = "", date = ""] = commit.code === 0 ? commit.stdout.trim().split("\n") : currentUser;
  const { DEBEMAIL: address, DEBFULLNAME: name = username } = process.env;
  return { version, maintainer: address === undefined ? author : `${name} <${address}>`, date };
}
