import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { run } from "../../../deploy/tools/command.ts";

/** Returns the path of an older commit's Debian package, which is built once with this tree's npm packages. */
export async function buildOlderPackage(commit: string): Promise<string> {
  const directory = `${cacheDirectory}/package-${commit}`;
  if (!existsSync(directory)) {
    const work = `${directory}.part`;
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work, { recursive: true });
    await run(["git", "-C", repositoryRoot, "archive", `--output=${work}/sources.tar`, commit]);
    await run(["tar", "--extract", "--file=sources.tar"], { directory: work });
    symlinkSync(`${repositoryRoot}/node_modules`, `${work}/node_modules`);
    await run([process.execPath, "deploy/package/main.ts"], { directory: work });
    renameSync(`${work}/dist`, directory);
    rmSync(work, { recursive: true });
  }
  return `${directory}/${readdirSync(directory).find((name) => name.endsWith(".deb"))}`;
}
