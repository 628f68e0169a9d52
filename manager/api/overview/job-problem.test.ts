import { expect, test } from "vitest";
import { Script } from "../../plan/scenario/script.ts";
import { problemsOf } from "./problem.ts";

test("a job is a problem while it finds no node, and from a failure until another try completes", () => {
  const script = new Script();
  const after = (...lines) => {
    for (const line of lines) script.run(line);
    return problemsOf(script.world.state, script.world.now).map(({ title }) => title);
  };
  expect(after("create migrate job=1:1 constraint=node.role==worker")).toEqual(["The job migrate cannot start"]);
  expect(after("nodes w1")).toEqual([]);
  expect(after("rm migrate", "create copy globaljob", "report copy.w1a=failed:1")).toEqual(["The job copy failed"]);
  expect(after("wait 60000", "report copy.w1b=complete")).toEqual([]);
});
