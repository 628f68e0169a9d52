import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";

/** The oldest version that clusters can be upgraded from. SKEIN_FORMER selects another commit. */
export const previousCommit = process.env["SKEIN_FORMER"] ?? "984c749";

const git = ["git", "-C", repositoryRoot];
const findCommit = (name: string): string[] => [...git, "rev-parse", "--verify", `${name}^{commit}`];

/** Whether the git history contains the older version's commit. Returns false in a shallow clone. */
export async function hasPreviousCommit(): Promise<boolean> {
  return (await attempt(findCommit(previousCommit))).code === 0;
}

/**
 * Returns the path of the older version's `skeind`. Its sources are extracted from the git history once, and installed
 * with their own lock file.
 */
export async function previousSkeind(name = previousCommit): Promise<string> {
  const commit = (await run(findCommit(name))).stdout.trim();
  const directory = `${cacheDirectory}/skein-${commit.slice(0, 12)}`;
  if (!existsSync(directory)) {
    const work = `${directory}.part`;
    rmSync(work, { recursive: true, force: true });
    mkdirSync(work, { recursive: true });
    await run([...git, "archive", `--output=${work}/sources.tar`, commit]);
    await run(["tar", "--extract", "--file=sources.tar"], { directory: work });
    await run(["npm", "ci", "--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund"], { directory: work });
    renameSync(work, directory); // Rename only when complete, because the next run uses the directory without checking it.
  }
  return `${directory}/bin/skeind`;
}
