import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import { stripPrefixLength } from "../../model/shared/ipv4.ts";
import type { PeerItem, TaskAddress } from "../../model/task/assignment.ts";
import type { Task } from "../../model/task/task.ts";
import { managerFeatures } from "../control/test/features.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { isAddressTaken } from "../store/reads.ts";
import { Assigner } from "./assigner.ts";

let script: ScenarioRunner;
let assigner: Assigner;
let task: Task;

beforeEach(() => {
  script = new ScenarioRunner();
  assigner = new Assigner(() => script.world.state, managerFeatures);
  script.world.onApplied = (changes) => assigner.onCommit(changes);
  run("nodes w1 w2", "store w1", "holds w1", "store w2", "holds w2", "history 0", "network app");
  run("create db network=app volume=data:/data constraint=node.role==worker", "work", "holds w1 data");
  task = assertPresent(script.world.state.tasksOfNode(asId("w1"))[0], "the task");
  run("kill w1");
});

test("fences nothing merely because a node is down", () => {
  run("wait 600000");
  expect(getFenced()).toBeUndefined();
});

test("marks a peer as down until it returns", () => {
  expect(getPeer()?.isDown).toBe(true);
  run("revive w1");
  expect(getPeer()).not.toHaveProperty("isDown");
  run("kill w1");
  expect(getPeer()?.isDown).toBe(true);
});

test("lists a task on a down node as replaced only while its replacement runs", () => {
  run("revive w1", "create web network=app constraint=node.id==w1", "create agent global network=app", "work");
  const web = script.world.state.tasksOfNode(asId("w1")).find(({ serviceName }) => serviceName === "web");
  run("update web anywhere", "kill w1");
  expect(getPeer()?.replaced).toBeUndefined();
  run("work m1 w2");
  expect(getPeer()?.replaced).toMatchObject([{ address: web?.gatewayAddress }, { networkId: expect.any(String) }]);
  run("report web.1b=failed");
  expect(getPeer()?.replaced).toBeUndefined();
});

test("lists a task as replaced while a hung runtime cannot stop it", () => {
  run("revive w1", "create web network=app constraint=node.id==w1", "work", "update web anywhere");
  run("describe w1 hang=stuck", "wait 10000");
  expect(getPeer()?.replaced).toBeUndefined();
  run("work m1 w2");
  expect(getPeer()?.replaced).toHaveLength(2);
  run("describe w1 hang=");
  expect(getPeer()?.replaced).toBeUndefined();
});

test.each(["report db.1a=shutdown", "noderm w1 force"])("fences and reserves the addresses until `%s`", (event) => {
  const { networkId, address } = assertPresent(task.attachments[0], "the attachment");
  const fenced = [{ address: task.gatewayAddress }, { networkId, address: stripPrefixLength(address) }];
  const getState = (): unknown => [getFenced(), isAddressTaken(script.world.state, networkId, address)];
  run("forget data w1", "work");
  expect(getState()).toEqual([fenced, true]);
  run("wait 90000000", "leader", "revive w1", "report db.1a=running");
  expect(script.world.state.task(task.id)?.status.state).toBe("orphaned");
  expect(getState()).toEqual([fenced, true]);
  run(event);
  expect(getState()).toEqual([undefined, false]);
});

function run(...lines: readonly string[]): void {
  for (const line of lines) script.run(line);
}

function getFenced(): readonly TaskAddress[] | undefined {
  return getPeer()?.fenced;
}

function getPeer(): PeerItem | undefined {
  const item = assigner.getAssignments(asId("m1"))?.shared[0]?.get("peer/w1")?.item;
  return item?.kind === "peer" ? item : undefined;
}
