import { beforeEach, expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";

let scenario: ScenarioRunner;
const run = (...lines: readonly string[]): void => {
  for (const line of lines) scenario.run(line);
};
/** Returns the error, or "ok". */
function reset(name: string, node: string): string {
  const [result] = scenario.world.turn([{ kind: "resetVolume", name, nodeId: asId(node) }]).results;
  return result instanceof Error ? result.message : "ok";
}

beforeEach(() => {
  scenario = new ScenarioRunner();
  const checks = "skein.ready.tcp=1 skein.primary.tcp=2";
  run("nodes w1 w2", `create pg replicas=3 max=1 hostname=pg-{{.Task.Slot}} volume=pg-{{.Task.Slot}}:/data ${checks}`);
});

test("rejects the reset of the primary", () => {
  run("check pg.1a=ready pg.2a=primary pg.3a=ready");
  expect(reset("pg-2", "w1")).toContain("no other member is the primary");
});

test("rejects the reset of a member that the majority needs, but resets the broken member", () => {
  run("check pg.1a=primary pg.2a=ready pg.3a=unready");
  expect(reset("pg-2", "w1")).toContain("2 other members must be ready, but 1 is");
  expect([reset("pg-3", "w2"), reset("pg-3", "w2")]).toEqual(["ok", "ok"]);
  expect(reset("pg-2", "w1")).toContain("2 other members must be ready");
});
