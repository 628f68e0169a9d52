import { expect, test } from "vitest";
import { explainService } from "../../manager/plan/explain.ts";
import { nodeStatus } from "../../manager/plan/scenario/leader.ts";
import { ScenarioRunner } from "../../manager/plan/scenario/runner.ts";
import { networkSpec, serviceSpec } from "../../manager/plan/scenario/spec.ts";
import { asId } from "../../model/shared/id.ts";
import { isAssigned, isLive, type Task } from "../../model/task/task.ts";
import { Random } from "../../raft/test/random.ts";
import { soakSize } from "../../raft/test/soak.ts";
import { corruptRows } from "./corrupt-rows.ts";
import { getRows, Leader } from "./leader.ts";

/*
 * Tests a new leader whose cluster state contains corrupt records. The leader must keep running, and all unrelated
 * objects must work normally. `SEED=n` replays one case, and `RUNS=n` sets the number of cases.
 */

const seed = process.env["SEED"];
const first = Number(seed ?? 0);
const runs = seed === undefined ? Number(process.env["RUNS"] ?? soakSize({ sample: 50, full: 200 })) : 1;
const perTest = 25;
const starts = Array.from({ length: Math.ceil(runs / perTest) }, (_, at) => first + at * perTest);

/** A cluster with tasks that are running, pending, failing, moving and being updated. */
const script = new ScenarioRunner();
for (const line of [
  "nodes w1 w2 w3 w4",
  "describe w2 named=gpu:u1,u2",
  "label w3 zone=east",
  "network front",
  "network back",
  "create calm replicas=3",
  "create web replicas=3 network=front port=81:81:host cpus=1",
  "create api replicas=2 network=front,back port=80:80 constraint=node.labels.zone!=east label=skein.prefer=service==web",
  "create everywhere global constraint=node.hostname!=w4",
  "create gpu replicas=2 generic=gpu:1",
  "create nowhere replicas=2 constraint=node.hostname==w9",
  "create job job=2:4",
  "create fenced replicas=2 skein.on-lost=fence volume=data:/data",
  "create spread replicas=4 spread=node.labels.zone skein.rebalance=auto",
  "create flaky replicas=2 restart=any:1000",
  "work",
  "report flaky.1a=failed:1",
  "update web image=web:2 parallel=1",
  "availability w4 pause",
]) {
  script.run(line);
}
const rows = getRows(script.world);
const healthyService = script.world.state.serviceByName("calm")?.id ?? asId("");
/**
 * Returns false for the records that must stay intact. Those records belong to one service that must keep working, and
 * to one node that can always run that service.
 */
const mayBeCorrupted = (change: (typeof rows)[number]): boolean =>
  change.id !== "m1" &&
  change.id !== healthyService &&
  (change.table !== "task" || change.row?.serviceId !== healthyService);

test.each(starts)("keeps planning for intact objects when other objects are corrupt (first seed: %i)", (start) => {
  for (let item = start; item < Math.min(start + perTest, first + runs); item += 1) checkIntactObjectsWork(item);
});

test.each([
  ["status", 68],
  ["description", 90],
])("keeps assigning tasks when a node's %s is missing", (_field, item) => checkIntactObjectsWork(item));

function checkIntactObjectsWork(item: number): void {
  const random = new Random(item);
  const { rows: stored, corruptions: spoilt } = corruptRows(rows, random, mayBeCorrupted);
  const simulation = `SEED=${item}\n${spoilt.join("\n")}`;
  const leader = new Leader(stored, script.world.now);
  try {
    simulateOrdinaryHour(leader, random);
  } catch (error) {
    throw new Error(simulation, { cause: error });
  }
  const { state, log, assigner } = leader;
  const isServed = (task: Task): boolean => {
    const { id, nodeId, away } = task;
    if (nodeId === undefined || away !== undefined || !isLive(task) || !isAssigned(task)) return false;
    return assigner.getAssignments(nodeId)?.own.has(`task/${id}`) === true;
  };
  const served = ["calm", "new"].map((name) => {
    const tasks = state.tasksOfService(state.serviceByName(name)?.id ?? asId(""));
    return tasks.filter(isServed).length;
  });
  expect(served, `${simulation}\n${log.join("\n")}`).toEqual([4, 2]);
  expect(
    log.filter((line) => line.includes("scheduling is suspended")),
    simulation,
  ).toEqual([]);
}

/**
 * The maximum number of planning cycles per hour. This limit must hold even if the leader keeps retrying an operation
 * that always fails.
 */
const cyclesMax = 300;

/** Simulates an ordinary hour: a service and a network are created, a service is updated, and a node fails. */
function simulateOrdinaryHour(leader: Leader, random: Random): void {
  leader.runUntilIdle();
  leader.mustRun({ kind: "createService", spec: serviceSpec("new", ["replicas=2", "cpus=0.1"]) });
  leader.mustRun({ kind: "createNetwork", spec: networkSpec("another", []) });
  leader.getRejection({
    kind: "createService",
    spec: serviceSpec("asking", ["constraint=node.hostname==w1", "network=front"]),
  });
  work(leader);
  const { spec, meta } = leader.state.service(healthyService) ?? expect.fail("it is there");
  const next = serviceSpec("calm", ["replicas=4"], spec);
  leader.mustRun({
    kind: "updateService",
    id: healthyService,
    version: meta.version,
    spec: next,
    registryAuthFrom: "spec",
    rollback: false,
  });
  const lost = random.pick(["w1", "w2", "w3", "w4"]) ?? "w1";
  leader.observe(nodeStatus(asId(lost), "down"));
  work(leader);
  expect(leader.runUntilIdle(3_600_000)).toBeLessThan(cyclesMax);
  work(leader);
  for (const service of leader.state.services()) explainService(leader.state, service);
}

/** Makes all ready nodes report their tasks in the desired state. */
function work(leader: Leader): void {
  for (let round = 0; round < 4; round += 1) {
    const reports = [...leader.state.tasks()].flatMap(({ id, nodeId, desiredState }) => {
      if (nodeId === undefined || leader.state.node(nodeId)?.status?.state !== "ready") return [];
      const state = desiredState === "running" || desiredState === "complete" ? "running" : "shutdown";
      return [{ kind: "reports", nodeId, reports: [{ taskId: id, state, timestamp: 0, message: "" }] } as const];
    });
    leader.observe(...reports);
    leader.runUntilIdle();
  }
}
