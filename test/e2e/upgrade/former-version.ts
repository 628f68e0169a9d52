import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";

/** The oldest version whose clusters must go on. SKEIN_FORMER names another commit. */
export const formerCommit = process.env["SKEIN_FORMER"] ?? "984c749";

const git = ["git", "-C", repositoryRoot];
const findCommit = [...git, "rev-parse", "--verify", `${formerCommit}^{commit}`];

/** False in a shallow clone. */
export async function hasFormerCommit(): Promise<boolean> {
  return (await attempt(findCommit)).code === 0;
}

/** The path of the former version's `skeind`. Its sources come from git's history, once, with the packages of its own lock file. */
export async function formerSkeind(): Promise<string> {
  const commit = (await run(findCommit)).stdout.trim();
  const directory = `${cacheDirectory}/skein-${commit.slice(0, 12)}`;
  if (!existsSync(directory)) {
    const work = `${directory}.part`;
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work, { recursive: true });
    await run([...git, "archive", `--output=${work}/sources.tar`, commit]);
    await run(["tar", "--extract", "--file=sources.tar"], { directory: work });
    await run(["npm", "ci", "--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund"], { directory: work });
    renameSync(work, directory); // Renamed when complete, because the next run uses the folder without a check.
  }
  return `${directory}/bin/skeind`;
}
