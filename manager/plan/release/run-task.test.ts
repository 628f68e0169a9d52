import { expect, test } from "vitest";
import { isExcludedFromTraffic } from "../../../model/release/hold.ts";
import { asId } from "../../../model/shared/id.ts";
import { Simulation } from "../../features/backups/control/test/simulation.ts";

function createRun(cluster: Simulation, request = {}) {
  const { id } = cluster.service;
  const result = cluster.run({ kind: "createRun", id, user: "ci", request: { Args: ["sh"], ...request } });
  const taskId = asId<"task">(result.id ?? "");
  cluster.settle();
  return {
    get: () => cluster.state.task(taskId),
    advance(step) {
      cluster.run({ kind: "advanceRun", id, taskId, step });
      cluster.settle();
    },
  };
}

test("starts on the node with the data once the client has attached, even if the service is stopped", () => {
  const cluster = new Simulation().deploy();
  cluster.run({ kind: "stopService", id: cluster.service.id, stopped: true });
  const run = createRun(cluster.settle());
  expect(run.get()).toMatchObject({ nodeId: "w1", desiredState: "ready" });
  run.advance("start");
  expect(run.get().status.state).toBe("running");
  expect(isExcludedFromTraffic(run.get())).toBe(true);
});

test("removes the task a minute after the last renewal, even after a leader change", () => {
  const cluster = new Simulation().deploy();
  const run = createRun(cluster);
  run.advance("start");
  cluster.wait(50_000);
  run.advance("renew");
  cluster.changeLeader();
  cluster.wait(50_000);
  expect(run.get().status.state).toBe("running");
  cluster.wait(11_000);
  expect(run.get()).toBeUndefined();
});

test("uses the serving config during a held update", () => {
  const cluster = new Simulation().deploy("image=db:1");
  cluster.update("image=db:2", "skein.release.command=migrate");
  expect(createRun(cluster.settle()).get().spec.ContainerSpec.Image).toBe("db:1");
});

test("stops a task that has not started when a move begins", () => {
  const cluster = new Simulation().deploy();
  const run = createRun(cluster);
  cluster.run({ kind: "moveService", id: cluster.service.id, nodeId: asId("w2") });
  run.advance("start");
  expect(run.get()).toMatchObject({ neverStarted: true, status: { state: "shutdown" } });
});
