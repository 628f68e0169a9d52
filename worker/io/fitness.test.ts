import { expect, test } from "vitest";
import { Fitness } from "./fitness.ts";

test("resumes the session only when both the engine and the network have recovered", () => {
  const said: string[] = [];
  const fitness = new Fitness({ suspend: (reason) => said.push(reason), resume: () => said.push("back") });
  fitness.lost("network", "mesh0 is gone");
  fitness.lost("engine", "the engine is unavailable");
  fitness.found("engine");
  expect(said).not.toContain("back");
  fitness.found("network");
  expect(said.at(-1)).toBe("back");
});
