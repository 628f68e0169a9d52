import { appendFileSync } from "node:fs";
import type { Reporter, TestModule } from "vitest/node";

/** The duration of a test file, and the titles of its skipped tests. */
export interface FileResult {
  readonly file: string;
  readonly seconds: number;
  readonly skipped: readonly string[];
}

/** Appends one line of JSON per test file to the file named by the FILE_RESULTS environment variable. */
export class FileResultReporter implements Reporter {
  onTestModuleEnd(module: TestModule): void {
    const path = process.env["FILE_RESULTS"];
    if (path === undefined) return;
    const { duration, collectDuration } = module.diagnostic();
    // If a file failed, ignore its skipped tests. Vitest skips the remaining tests when a hook fails, and the failed
    // hook is already reported as a failure.
    const skipped = module.ok() ? [...module.children.allTests("skipped")] : [];
    const result: FileResult = {
      file: module.relativeModuleId,
      seconds: (duration + collectDuration) / 1000,
      skipped: skipped.map((test) => test.fullName),
    };
    appendFileSync(path, `${JSON.stringify(result)}\n`);
  }
}
