import { expect, test, vi } from "vitest";
import { FailureReporter } from "./failure-reporter.ts";

test.each([
  [{ State: "running" }, "the task was not ready"],
  [{ State: "complete" }, "the task exited with code 0"],
  [{ State: "failed", Err: "task: non-zero exit (3)" }, "task: non-zero exit (3)"],
])("names the cause of a failed task with the status %j", async (Status, cause) => {
  const read = () => Promise.resolve({ Slot: 1, Status });
  const warn = vi.fn();
  const context = { api: { get: read, poll: read }, terminal: { warn }, signal: new AbortController().signal };
  await new FailureReporter(context).printTask("api", "t1");
  expect(warn).toHaveBeenCalledWith(`api.1 failed: ${cause}\n  The task wrote no log lines.\n`);
});
