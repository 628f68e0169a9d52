import { expect, test } from "vitest";
import { NodeHealth } from "./node-health.ts";

test("resumes the session only when both the engine and the network have recovered", () => {
  const calls: string[] = [];
  const health = new NodeHealth({ suspend: (reason) => calls.push(reason), resume: () => calls.push("back") });
  health.markUnavailable("network", "mesh0 is gone");
  health.markUnavailable("engine", "the engine is unavailable");
  health.markAvailable("engine");
  expect(calls).not.toContain("back");
  health.markAvailable("network");
  expect(calls.at(-1)).toBe("back");
});
