import { createPrivateKey } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { Command } from "commander";
import { getErrorMessage } from "../../base/error.ts";
import { version } from "../../base/version.ts";
import { repositoryRoot } from "../lab/plan.ts";
import { run } from "../tools/command.ts";
import {
  computeChecksums,
  listDifferences,
  readPublicKeys,
  selectBuiltInKeys,
  signRelease,
  verifyRelease,
} from "./signing.ts";
import { checkTag, findReleaseNotes } from "./tag.ts";

/* npm run release, release:sign and release:publish. docs/internals/releasing.md describes the procedure. */

interface CommonOptions {
  readonly output: string;
  readonly publicKeys: string;
}

interface BuildOptions extends CommonOptions {
  readonly url: string;
  readonly tag?: string;
  readonly compare?: string;
}

const changelog = readFileSync(`${repositoryRoot}/CHANGELOG.md`, "utf8");
const program = new Command("sh deploy/run release");

function addCommand(name: string, description: string): Command {
  return program
    .command(name)
    .description(description)
    .option("--output <directory>", "directory of the release site", "dist/release")
    .option("--public-keys <directory>", "directory of the trusted public keys", "deploy/release/keys");
}

function getVersionDirectory(site: string): string {
  return resolve(site, `v${version}`);
}

async function build({ output, url, tag, compare, ...options }: BuildOptions): Promise<void> {
  if (url !== "" && !/^https?:$/.test(URL.parse(url)?.protocol ?? ""))
    throw new Error("invalid --url: expected an http:// or https:// URL");
  const publicKeys = readPublicKeys(options.publicKeys);
  if (url !== "" && publicKeys.length === 0 && tag === undefined)
    throw new Error(`--url needs a public key in ${options.publicKeys}, because the CLI verifies every download`);
  const problems = tag === undefined ? [] : checkTag(tag, { version, changelog, url, publicKeys });
  if (problems.length > 0) throw new Error(problems.join("; "));
  const expected = compare === undefined ? undefined : computeChecksums(getVersionDirectory(compare));
  // Load the bundlers only for a build, so that no npm package but commander runs in the process that signs.
  const { buildRelease } = await import("./build-release.ts");
  await buildRelease(resolve(output), { url, publicKeys });
  const differences =
    expected === undefined ? [] : listDifferences(expected, computeChecksums(getVersionDirectory(output)));
  if (differences.length > 0)
    throw new Error(`these files differ from the build in ${compare}: ${differences.join(", ")}`);
  if (url === "")
    console.warn(
      "warning: without --url, install.sh needs SKEIN_RELEASE_URL, and the CLI downloads no packages by default",
    );
  console.log(getVersionDirectory(output));
}

function sign({ output, publicKeys }: CommonOptions): void {
  const privateKey = process.env["SKEIN_SIGNING_KEY"] ?? "";
  try {
    createPrivateKey(privateKey);
  } catch (cause) {
    throw new Error("SKEIN_SIGNING_KEY must contain the complete, unencrypted private key in PEM format", { cause });
  }
  const directory = getVersionDirectory(output);
  const trustedKeys = selectBuiltInKeys(directory, readPublicKeys(publicKeys));
  const script = resolve(output, "install.sh");
  if (!version.includes("-") && !readFileSync(script).equals(readFileSync(`${directory}/install.sh`)))
    throw new Error(`${script} has changed since the build. Run \`npm run release\``);
  signRelease(directory, privateKey, trustedKeys);
}

/** gh uploads the files to a draft, and publishes the release only when all of them have arrived. */
async function publish({ output, publicKeys }: CommonOptions): Promise<void> {
  const directory = getVersionDirectory(output);
  verifyRelease(directory, readPublicKeys(publicKeys));
  const notes = findReleaseNotes(changelog, version);
  if (notes === undefined) throw new Error(`CHANGELOG.md has no section for ${version}`);
  const flags = [
    "--verify-tag",
    `--title=Skein ${version}`,
    "--notes-file=-",
    ...(version.includes("-") ? ["--prerelease"] : []),
  ];
  const files = readdirSync(directory).map((name) => `${directory}/${name}`);
  process.stdout.write(
    (await run(["gh", "release", "create", `v${version}`, ...flags, ...files], { input: notes })).stdout,
  );
}

addCommand("build", "build every artifact of a release, without a signature")
  .option("--url <url>", "address at which install.sh will be published", "")
  .option("--tag <tag>", "fail unless the sources and the settings are ready to publish under this tag")
  .option("--compare <directory>", "fail unless the result is identical to this earlier build")
  .action(build);
addCommand("sign", "sign the checksum file with the private key in $SKEIN_SIGNING_KEY").action(sign);
addCommand("publish", "create a GitHub release in the current repository, using gh").action(publish);

try {
  await program.parseAsync();
} catch (error) {
  process.stderr.write(`failed to ${process.argv[2]} the release: ${getErrorMessage(error)}\n`);
  process.exitCode = 1;
}
