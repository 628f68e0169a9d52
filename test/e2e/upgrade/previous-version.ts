import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { repositoryRoot } from "../../../deploy/lab/plan.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";

/** The commit of the previous release, 0.4.0. Set SKEIN_PREVIOUS_COMMIT to test another commit. */
export const previousCommit = process.env["SKEIN_PREVIOUS_COMMIT"] ?? "72a693a";

const git = ["git", "-C", repositoryRoot];
const findCommit = (name: string): string[] => [...git, "rev-parse", "--verify", `${name}^{commit}`];

/** Whether the git history contains the older version's commit. Returns false in a shallow clone. */
export async function hasPreviousCommit(): Promise<boolean> {
  return (await attempt(findCommit(previousCommit))).code === 0;
}

/**
 * Returns the path of the older version's `skeind`. The first call extracts that version's sources from the git
 * history, and installs the dependencies from that version's lock file.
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
    renameSync(work, directory); // Rename the directory to its final name only when it is complete. The next run uses the directory without validating it.
  }
  return `${directory}/bin/skeind`;
}
