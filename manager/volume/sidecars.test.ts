import { expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { isLive } from "../../model/task/task.ts";
import { findMove } from "../../model/volume/switch.ts";
import { createCluster } from "../features/standby/test/cluster.ts";
import { ScenarioRunner } from "../plan/scenario/runner.ts";
import { serviceSpec } from "../plan/scenario/spec.ts";

function setUp(options = "replicas=1") {
  const cluster = createCluster();
  const { id } = cluster.run({
    kind: "createService",
    spec: serviceSpec("web", `volume=data:/data:ro ${options}`.split(" ")),
  });
  cluster.settle();
  const listTasks = () =>
    cluster.state
      .tasksOfService(id)
      .filter(isLive)
      .map((task) => task.id);
  const stopForMove = (): void => {
    cluster.run({ kind: "moveService", id: cluster.service.id, nodeId: asId("w2") });
    cluster.run({
      kind: "advanceMove",
      id: cluster.service.id,
      moveId: findMove(cluster.state, cluster.service.id).id,
      step: { kind: "stop" },
    });
    cluster.settle();
  };
  return { cluster, id, listTasks, stopForMove };
}

test("restarts a sidecar for a restore, but not for a backup", () => {
  const { cluster, listTasks } = setUp();
  const [first] = listTasks();
  cluster.backUp();
  cluster.settle();
  expect(listTasks()).toEqual([first]);
  cluster.restore("restoreService", "w1");
  cluster.settle();
  expect([...cluster.state.backupRuns()].flatMap(({ error }) => error ?? [])).toEqual([]);
  expect(listTasks()).toEqual([expect.not.stringContaining(first)]);
});

test.each(["cancelMove", "removeService"] as const)("starts a stopped sidecar again after %s", (kind) => {
  const { cluster, listTasks, stopForMove } = setUp();
  stopForMove();
  expect(listTasks()).toEqual([]);
  cluster.run({ kind, id: cluster.service.id });
  expect(listTasks()).toHaveLength(1);
});

test("keeps the replica stopped when its sidecar is removed", () => {
  const { cluster, id, stopForMove } = setUp();
  stopForMove();
  cluster.run({ kind: "removeService", id });
  expect(cluster.service.holds).toHaveLength(1);
});

test.each(["volume=data:/data", "label=com.docker.stack.namespace=bank", "skein.min-available=1 order=start-first"])(
  "does not stop a service with %s",
  (options) => {
    expect(setUp(options).stopForMove).toThrow("stop that service first");
  },
);

test.each(["replicas=1", "volume+=wal:/wal", "constraint=node.hostname==w1"])(
  "keeps a sidecar with a database that has %s when the sidecar is the first to mount their renamed volume",
  (option) => {
    const scenario = new ScenarioRunner();
    const history = [
      "nodes w1; store m1; holds m1; store w1; holds w1 old wal",
      `create db volume=old:/data ${option}; create web volume=old:/data:ro; work`,
      `update web volume=new:/data:ro; work; update db volume=new:/data ${option}; work`,
    ];
    for (const line of history.join("; ").split("; ")) scenario.run(line);
    const task = {
      nodeId: "w1",
      spec: { ContainerSpec: { Mounts: expect.arrayContaining([expect.objectContaining({ Source: "new" })]) } },
    };
    expect([...scenario.world.state.tasks()].filter(isLive)).toMatchObject([task, task]);
  },
);
