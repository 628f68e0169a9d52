import { FailureReporter } from "../failures/reporter.ts";
import { FileResultReporter } from "./file-result.ts";

/** The reporters that collect the data for the summary of `npm test`. Every vitest configuration needs them. */
export function summaryReporters(): readonly [FailureReporter, FileResultReporter] {
  return [new FailureReporter(), new FileResultReporter()];
}
