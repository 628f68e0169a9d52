import { expect, test } from "vitest";
import { NodeHealth } from "./node-health.ts";

test("resumes the session only when both the engine and the network have recovered", () => {
  const said: string[] = [];
  const fitness = new NodeHealth({ suspend: (reason) => said.push(reason), resume: () => said.push("back") });
  fitness.markUnavailable("network", "mesh0 is gone");
  fitness.markUnavailable("engine", "the engine is unavailable");
  fitness.markAvailable("engine");
  expect(said).not.toContain("back");
  fitness.markAvailable("network");
  expect(said.at(-1)).toBe("back");
});
