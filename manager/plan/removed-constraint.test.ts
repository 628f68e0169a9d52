import { expect, test } from "vitest";
import { isAvailable } from "../../model/task/task.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

test("updates one task at a time when the node violates a constraint that was removed earlier", () => {
  const script = new ScenarioRunner();
  const countAvailable = () => [...script.world.state.tasks()].filter(isAvailable).length;
  for (const line of ["label m1 zone=a", "create web replicas=4 constraint=node.labels.zone==a", "work"])
    script.run(line);
  for (const line of ["update web anywhere", "work", "label m1 zone=b", "wait 60000"]) script.run(line);
  expect(countAvailable()).toBe(4);
  script.run("update web image=web:2");
  expect([...script.world.state.tasks()].filter(({ spec }) => spec.ContainerSpec.Image === "web:2")).toHaveLength(1);
  expect(countAvailable()).toBeGreaterThanOrEqual(3);
});
