import { expect, test } from "vitest";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { buildUsedVolumes } from "./used-volumes.ts";

test.each([
  ["data", "data"],
  ["data-{{.Task.Slot}}", "data-1"],
  ["/srv/db", "/srv/db"],
])("lists the source %s at zero replicas, until the service is removed", (source, name) => {
  const scenario = new ScenarioRunner();
  const run = (lines: string) => {
    for (const line of lines.split("; ")) scenario.run(line);
    return buildUsedVolumes(scenario.world.state, "w1");
  };
  run(`nodes w1; availability m1 drain; store w1; holds w1; create db volume=${source}:/data; work`);
  expect(
    run(`holds w1 ${name} unrelated; create cron volume=${name}:/files; work; scale cron 0; scale db 0; work`),
  ).toEqual({
    usedVolumes: [{ name, services: ["cron", "db"], isNeeded: true }],
  });
  expect(run("rm db; rm cron; work")).toEqual({});
});
