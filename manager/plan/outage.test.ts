import { expect, test } from "vitest";
import { managerFeatures } from "../control/test/features.ts";
import { simulateOutage } from "./outage.ts";
import { ScenarioRunner } from "./scenario/runner.ts";

test.each([
  "replicas=6",
  "replicas=6 order=start-first",
  "replicas=9 skein.min-available=8",
  "replicas=3 max=1",
  "replicas=5 cpus=2",
  "replicas=3 skein.on-lost=fence",
  "replicas=3 restart=none",
  "replicas=3 max=1 volume=data:/data",
  "replicas=3 volume=/srv:/data",
  "replicas=3 port=80:80:host",
  "constraint=node.hostname==w1",
])("predicts how many tasks a node drain moves: %s", (args) => {
  const script = new ScenarioRunner();
  for (const line of ["nodes w1 w2", `create web ${args}`, "work"]) script.run(line);
  const { state, now } = script.world;
  const elsewhere = () =>
    [...state.tasks()].filter(({ nodeId, status }) => nodeId !== "w1" && status.state === "running").length;
  const before = elsewhere();
  const [{ moves }] = simulateOutage(state, "w1", { now, features: managerFeatures }, "drain");
  script.run("availability w1 drain");
  for (let wave = 0; wave < 5; wave += 1) for (const line of ["work", "wait 10000"]) script.run(line);
  expect([...moves.values()].reduce((sum, count) => sum + count, 0)).toBe(elsewhere() - before);
});
