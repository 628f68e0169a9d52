import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { listOperations } from "../../../model/operation/operation.ts";
import { overlap } from "../../../model/operation/overlap.ts";
import { asId } from "../../../model/shared/id.ts";
import { isCommand } from "../../../model/task/role.ts";
import { isLive } from "../../../model/task/task.ts";
import { findMove } from "../../../model/volume/switch.ts";
import { describeOperations } from "../../api/convert/operation.ts";
import { Simulation } from "../../features/backups/control/test/simulation.ts";
import { putTakeover } from "../../features/stacks/takeover/store.ts";
import { findRefreshObstacle } from "../../features/standby/io/refresh.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { createDraft } from "../../store/draft.ts";
import { apply } from "../../store/state.ts";

/*
 * One test for each cell of the table. A test starts an operation and keeps it in progress, makes a request with the real
 * commands, and derives the decision from what happens.
 */

const labels = ["skein.follow=5m", "monitor=60", "label=com.docker.stack.namespace=shop"];

function createCluster({ hasVolumes }) {
  const cluster = new Simulation().skipBackupsBeforeUpdates();
  if (hasVolumes) {
    cluster.deploy(...labels).backUp();
  } else cluster.run({ kind: "createService", spec: serviceSpec("db", [...labels, "replicas=2", "delay=30"]) });
  cluster.settle();
  // The nodes work on no backup job until the test allows it.
  const listJobs = cluster.listJobs.bind(cluster);
  cluster.listJobs = () => [];
  const id = cluster.service.id;
  const listTasks = () => cluster.state.tasksOfService(id);
  const move = (step) => cluster.run({ kind: "advanceMove", id, moveId: findMove(cluster.state, id).id, step });
  return Object.assign(cluster, {
    id,
    listTasks,
    move,
    finishJobs() {
      cluster.listJobs = listJobs;
      cluster.settle();
    },
    endRelease(state) {
      const { id: taskId, nodeId } = listTasks().find((task) => isCommand(task) && isLive(task));
      const report = { taskId, state, timestamp: cluster.leader.now, message: state };
      cluster.leader.observe({ kind: "reports", nodeId, reports: [report] });
    },
    hasTask: (image, isRelease) =>
      listTasks().some(
        (task) =>
          task.spec.ContainerSpec.Image.startsWith(image) &&
          isCommand(task) === isRelease &&
          task.status.runningAt !== undefined,
      ),
  });
}

const operations = {
  update: { start: (cluster) => cluster.update("image=db:2"), finish: (cluster) => cluster.wait(120_000) },
  release: {
    start: (cluster) => cluster.update("image=db:2", "skein.release.command=migrate"),
    finish: (cluster) => cluster.endRelease("complete"),
  },
  canary: {
    start: (cluster) => cluster.update("image=db:2", "skein.canary=1"),
    finish: (cluster) => cluster.run({ kind: "promoteService", id: cluster.id }),
  },
  pausedUpdate: {
    start(cluster) {
      cluster.update("onfail=pause");
      operations.release.start(cluster);
      cluster.settle().endRelease("failed");
    },
  },
  move: {
    start: (cluster) => cluster.run({ kind: "moveService", id: cluster.id, nodeId: asId("w2") }),
    finish: (cluster) => cluster.move({ kind: "fail", error: "the disk is full" }),
  },
  backup: { start: (cluster) => cluster.backUp(), finish: (cluster) => cluster.finishJobs() },
  restore: { start: (cluster) => cluster.restore("restoreService", "w1"), finish: (cluster) => cluster.finishJobs() },
  run: { start: startOneOffTask, finish: (cluster) => cluster.endRelease("complete") },
  deploy: {
    start: (cluster) => deployStack(cluster, "label=tier=1"),
    finish: (cluster) => cluster.wait(1_000).run({ kind: "advanceStack", id: "shop" }),
  },
  stackAction: {
    start: (cluster) =>
      cluster.run({ kind: "startStackAction", id: "shop", action: "start", timeoutMs: 0, isAtOnce: false }),
    finish: (cluster) => cluster.wait(120_000).run({ kind: "advanceStack", id: "shop" }),
  },
  takeover: {
    // A real takeover creates its services. This one adopts the service that has the volumes and the backups.
    start(cluster) {
      operations.deploy.start(cluster);
      const project = {
        name: "shop",
        directory: "/srv",
        containers: [{ service: "db", isRunning: true, mounts: [], ports: [] }],
      };
      const { now } = cluster.leader;
      const draft = createDraft(cluster.state);
      putTakeover(draft, "shop", { project, nodeId: asId("w1"), phase: "starting", startedAt: now, phaseAt: now }, now);
      apply(cluster.state, { index: cluster.state.index + 1, nowMs: now, changes: draft.changes() });
    },
    finish: (cluster) => operations.deploy.finish(cluster),
  },
};

function deployStack(cluster, ...options) {
  const services = [{ spec: serviceSpec("db", options, cluster.service.spec), dependsOn: [] }];
  cluster.run({ kind: "deployStack", id: "shop", services, networks: [], secrets: [], configs: [], warnings: [] });
}

function startOneOffTask(cluster) {
  return cluster.run({ kind: "createRun", id: cluster.id, user: "ci", request: { Args: ["sh"], Detach: true } }).id;
}

const hasStarted = (cluster, id) => cluster.getRun(id).startedAt !== undefined;
const digest = `sha256:${"a".repeat(64)}`;

/** Each function makes the request, and returns a function that tells whether the request has taken effect. */
const requests = {
  update(cluster) {
    cluster.update("image=db:3", "label=skein.release.command", "label=skein.canary");
    return () => cluster.hasTask("db:3", false);
  },
  release(cluster) {
    cluster.update("image=db:3", "skein.release.command=migrate");
    return () => cluster.hasTask("db:3", true);
  },
  automaticUpdate: (cluster) => () => {
    const image = () => cluster.service.spec.TaskTemplate.ContainerSpec.Image;
    cluster.run({ kind: "followTag", id: cluster.id, image: image(), check: { kind: "moved", digest, platforms: [] } });
    return image().endsWith(digest);
  },
  rebalance(cluster) {
    cluster.run({ kind: "rebalanceService", id: cluster.id });
    return () => cluster.service.rebalance !== undefined;
  },
  scale(cluster) {
    cluster.update("replicas=3");
    return () => cluster.listTasks().some((task) => task.slot === 3);
  },
  remove(cluster) {
    cluster.run({ kind: "removeService", id: cluster.id });
    return () => cluster.state.service(cluster.id) === undefined;
  },
  move(cluster) {
    cluster.run({ kind: "moveService", id: cluster.id, nodeId: asId("m1") });
    return () => {
      cluster.move({ kind: "stop" });
      return findMove(cluster.state, cluster.service.id).phase === "switching";
    };
  },
  backup(cluster) {
    const id = cluster.backUp();
    return () => hasStarted(cluster, id);
  },
  refresh(cluster) {
    const standby = { id: "s1", serviceId: cluster.id, slot: 1, from: asId("w1"), to: asId("m1") };
    const view = () => Object.assign(createDraft(cluster.state), { standby: () => standby });
    return () => findRefreshObstacle(view(), standby) === undefined;
  },
  restore(cluster) {
    const id = cluster.restore("restoreService", "w1");
    return () => hasStarted(cluster, id);
  },
  run(cluster) {
    const id = startOneOffTask(cluster);
    return () => cluster.state.task(id).status.runningAt !== undefined;
  },
  deploy(cluster) {
    deployStack(cluster, "image=db:3", "label=skein.release.command", "label=skein.canary");
    return () => {
      cluster.run({ kind: "advanceStack", id: "shop" });
      return cluster.settle().hasTask("db:3", false);
    };
  },
  stackAction(cluster) {
    cluster.run({ kind: "startStackAction", id: "shop", action: "stop", timeoutMs: 0, isAtOnce: false });
    return () => cluster.service.spec.Labels["skein.stopped"] === "true";
  },
};

/** A canary cannot be combined with local volumes, and the other operations need such volumes. */
const dataKinds = ["refresh", "move", "backup", "restore"];
const usesData = (operation) => dataKinds.includes(operation) || operation === "run";
const cells = Object.keys(requests).flatMap((request) =>
  Object.keys(operations)
    .filter((operation) => operation !== "canary" || !dataKinds.includes(request))
    .filter((operation) => operation !== "run" || request !== "rebalance") // Volumes rule out a rebalance.
    .map((operation) => [request, operation, overlap[request][operation]]),
);

function observeDecision(request, operation) {
  const cluster = createCluster({ hasVolumes: dataKinds.includes(request) || usesData(operation) });
  operations[operation].start(cluster);
  cluster.settle();
  const { specVersion } = cluster.service;
  const isInProgress = () => {
    if (operation === "deploy" || operation === "takeover") {
      cluster.run({ kind: "advanceStack", id: "shop" });
      return ["deploying", "succeeded"].includes(cluster.state.stack("shop")?.revisions[1].state);
    }
    if (operation === "stackAction") {
      const { kind, state } = cluster.state.stack("shop")?.action ?? {};
      return kind === "start" && state === "running";
    }
    const service = cluster.state.service(cluster.id);
    if (service === undefined) return [...cluster.state.unfinishedBackupRuns()].length > 0;
    const isSameUpdate = usesData(operation) || service.specVersion === specVersion;
    return isSameUpdate && listOperations(cluster.state, service).some(({ kind }) => kind === operation);
  };
  expect(isInProgress()).toBe(true);
  let hasEffect = () => false;
  try {
    hasEffect = requests[request](cluster);
  } catch (error) {
    expect(error.message).toMatch(
      /is in progress: wait for it|is taking over the Compose project|cannot be rebalanced/,
    );
    expect(isInProgress()).toBe(true);
    return "reject";
  }
  cluster.settle();
  if (hasEffect()) return isInProgress() ? "run" : "cancel";
  operations[operation].finish(cluster);
  cluster.wait(120_000);
  return hasEffect() ? "wait" : "never takes effect";
}

test.each(cells)("%s during %s: %s", (request, operation, decision) => {
  expect(observeDecision(request, operation)).toBe(decision);
});

describe("recovery", () => {
  test.each(["backup", "restore", "release", "run"])("does not wait for the %s on the lost node", (operation) => {
    const cluster = createCluster({ hasVolumes: true });
    operations[operation].start(cluster);
    cluster.settle().setStatus("w1", "down");
    const id = cluster.restore("recoverService", "w2");
    cluster.finishJobs();
    expect(cluster.getRun(id)).toMatchObject({ state: "complete" });
  });

  test.each(["move", "restore"])("is rejected during a %s on a node that is up", (operation) => {
    const cluster = createCluster({ hasVolumes: true });
    operations[operation].start(cluster);
    expect(() => cluster.settle().restore("recoverService", "w2")).toThrow(/is in progress: wait for it, or cancel it/);
  });
});

test("a backup waits while a move keeps the replica stopped", () => {
  const cluster = createCluster({ hasVolumes: true });
  operations.move.start(cluster);
  cluster.move({ kind: "stop" });
  const id = cluster.backUp();
  expect(cluster.settle().getRun(id)).toMatchObject({
    state: "queued",
    waitingFor: "the move to w2 has not finished yet",
  });
});

test("a release command that is being prepared waits for a restore that was requested later", () => {
  const cluster = createCluster({ hasVolumes: true });
  operations.release.start(cluster);
  operations.restore.start(cluster);
  expect(cluster.settle().hasTask("db:2", true)).toBe(false);
  cluster.finishJobs();
  expect(cluster.hasTask("db:2", true)).toBe(true);
});

test("a move is rejected if the constraints of the serving spec exclude the target", () => {
  const cluster = createCluster({ hasVolumes: true });
  cluster.update("constraint=node.hostname==w1");
  cluster.wait(120_000).update("constraint=none", "onfail=pause", "image=db:2", "skein.release.command=migrate");
  cluster.settle().endRelease("failed");
  expect(() => operations.move.start(cluster)).toThrow(/constraints of the version that is still running exclude w2/);
});

test("reports which operation an update waits for, and how to cancel that operation", () => {
  const cluster = createCluster({ hasVolumes: true });
  const id = cluster.backUp();
  cluster.settle().update("image=db:2");
  expect(describeOperations(cluster.state, cluster.service).map(({ Message }) => Message)).toEqual([
    `the rolling update is waiting for backup ${id}; to cancel backup ${id}, run "skein backup cancel ${id}"`,
    `backup ${id} (replica 1) is running`,
  ]);
});

test("the manual shows the same table", () => {
  const page = readFileSync(new URL("../../../docs/internals/tasks.md", import.meta.url), "utf8");
  const rows = page.split("\n").filter((line) => /^\|[^|]+(\| (run|wait|cancel|reject) +){11}\|$/.test(line));
  const decisions = rows.map((line) =>
    line
      .split("|")
      .slice(2, -1)
      .map((cell) => cell.trim()),
  );
  expect(decisions).toEqual(Object.values(overlap).map(Object.values));
});
