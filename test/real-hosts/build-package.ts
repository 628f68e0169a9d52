import { repositoryRoot } from "../../deploy/lab/plan.ts";
import { run } from "../../deploy/tools/command.ts";

/** Runs `npm run package` with these arguments, and returns the paths of the packages. */
export async function buildPackages(...args: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await run(["sh", "deploy/run", "package", ...args], { directory: repositoryRoot });
  return stdout.trim().split("\n");
}
