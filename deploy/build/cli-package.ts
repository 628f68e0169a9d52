import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { version } from "../../base/version.ts";

const minNodeVersion = 24;

/** The launcher checks the Node.js version first, because an older version would fail later with an obscure error. */
const launcher = `#!/usr/bin/env node
if (parseInt(process.versions.node, 10) < ${minNodeVersion}) {
  console.error("skein requires Node.js ${minNodeVersion} or newer, but this is Node.js " + process.versions.node);
  process.exit(1);
}
require("../cli/main.cjs");
`;

/**
 * Adds a launcher and a package.json to a CLI build, and creates an npm tarball next to the build directory. Returns
 * the tarball's path.
 */
export function packCli(directory: string): string {
  const manifest = {
    name: "skein-cli",
    version,
    description: "The command-line client of the Skein container orchestrator",
    license: "Apache-2.0",
    bin: { skein: "bin/skein.cjs" },
    engines: { node: `>=${minNodeVersion}` },
    // SSH connections need a POSIX shell and connection sharing, which Windows lacks. npm treats WSL as Linux.
    os: ["linux", "darwin"],
  };
  writeFileSync(`${directory}/package.json`, `${JSON.stringify(manifest, undefined, 2)}\n`);
  mkdirSync(`${directory}/bin`, { recursive: true });
  writeFileSync(`${directory}/bin/skein.cjs`, launcher, { mode: 0o755 });
  const argv = ["pack", "--silent", "--no-update-notifier", "--pack-destination", dirname(directory)];
  return `${dirname(directory)}/${execFileSync("npm", argv, { cwd: directory, encoding: "utf8" }).trim()}`;
}
