import { version } from "../../base/version.ts";
import { FileTree } from "../package/file-tree.ts";

export const cliPackageName = `skein-cli-${version}.tgz`;

const minNodeVersion = 24;

/**
 * The launcher is both a shell script and JavaScript. Node.js needs "--" to leave the CLI's --env-file alone, and
 * BusyBox's `env` cannot pass that argument in a shebang line. An older Node.js would fail with an obscure error.
 */
const launcher = `#!/bin/sh
":" //; exec node -- "$0" "$@"
if (parseInt(process.versions.node, 10) < ${minNodeVersion}) {
  console.error("skein requires Node.js ${minNodeVersion} or newer, but this is Node.js " + process.versions.node);
  process.exit(1);
}
require("../cli/main.cjs");
`;

/** Returns an npm tarball with a CLI build, a launcher and a package.json. */
export function packCli(directory: string, date: Date): Promise<Buffer> {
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
  const tree = new FileTree();
  tree.copy(directory, "package");
  tree.write("package/package.json", `${JSON.stringify(manifest, undefined, 2)}\n`);
  tree.write("package/bin/skein.cjs", launcher, { isExecutable: true });
  return tree.toArchive(date);
}
