import { expect, test } from "vitest";
import { findMove } from "../../model/volume/switch.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { findLastNode, listSlots } from "./slot-data.ts";

function run(script: string): ScenarioRunner {
  const scenario = new ScenarioRunner();
  for (const line of `store m1; holds m1; ${script}`.split("; ")) scenario.run(line);
  return scenario;
}

const addNode = "nodes w1; store w1; holds w1";

test("keeps every replica with its own data when a service is scaled to zero", () => {
  const scenario = run(`create db replicas=2 volume=data{{.Task.Slot}}:/data; work; holds m1 data1 data2; ${addNode}`);
  const { state } = scenario.world;
  for (const line of ["scale db 0", "work"]) {
    scenario.run(line);
    expect(listSlots(state, state.serviceByName("db"))).toEqual([1, 2]);
  }
  expect(scenario.run("move db w1")).toContain("select a replica with --slot (1, 2)");
  scenario.run("move db w1 2");
  expect(findMove(state, state.serviceByName("db").id).volumes).toEqual(["data2"]);
});

test("counts replicas that shared one copy once when a service is scaled to zero", () => {
  const { state } = run("create db replicas=2 volume=data:/data; work; holds m1 data; scale db 0; work").world;
  expect(listSlots(state, state.serviceByName("db"))).toEqual([1]);
});

test("records the replica's node when a user undoes a move", () => {
  const move = "move db w1; move db stop; work; move db commit; holds w1 data; work";
  const undo = "stop db; work; use data m1";
  const { state } = run(`create db volume=data:/data; work; holds m1 data; ${addNode}; ${move}; ${undo}`).world;
  const service = state.serviceByName("db");
  expect(state.replica(service.id, 1)?.nodeId).toBe("m1");
  expect(findLastNode(state, { service, slot: 1 })).toBe("m1");
});
