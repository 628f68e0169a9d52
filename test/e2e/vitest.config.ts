import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { summaryReporters } from "../runner/reporters.ts";
import { sharedLabFiles } from "./files.ts";
import { timeouts } from "./timeouts.ts";

/** Runs the files in the order in which files.ts lists them. */
class InListedOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const position = ({ moduleId }: TestSpecification): number =>
      sharedLabFiles.findIndex((file) => moduleId.endsWith(`/${file}`));
    return files.toSorted((left, right) => position(left) - position(right));
  }
}

/**
 * Runs the test files one after another in one lab. Each file leaves the cluster healthy and empty for the next file.
 */
export default defineConfig({
  test: {
    root: new URL("../../", import.meta.url).pathname,
    include: [...sharedLabFiles],
    globalSetup: ["test/e2e/setup.ts"],
    fileParallelism: false,
    maxWorkers: 1,
    isolate: false,
    ...timeouts,
    sequence: { sequencer: InListedOrder },
    reporters: ["verbose", ...summaryReporters()],
  },
});
