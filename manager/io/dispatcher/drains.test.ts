import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asId, type NodeId } from "../../../model/shared/id.ts";
import { getItemKey } from "../../../model/task/assignment.ts";
import { drainTimeoutMs } from "../../../model/task/drain.ts";
import { noopDataPlane } from "../../../worker/data-plane.ts";
import { DataPlaneSync } from "../../../worker/io/network/data-plane-sync.ts";
import { handleLeaderRequest } from "../../../worker/io/session/reply.ts";
import { Assigner } from "../../assign/assigner.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { DrainCoordinator } from "./drains.ts";
import { NodeQueryClient } from "./node-queries.ts";

/*
 * Uses the real planner, assigner and drains on the leader, and the real data plane driver on each worker. Only the
 * kernel is faked.
 */

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

class TestNode {
  readonly queryClient = new NodeQueryClient((question) => {
    this.requests += 1;
    void handleLeaderRequest(question, this.#path.topics).then((reply) => this.queryClient.handleReply(reply));
  });
  requests = 0;
  isConnected = true;
  applyMs = 0;
  #version = 0;
  readonly #path = new DataPlaneSync({
    dataplane: { ...noopDataPlane, apply: () => new Promise((resolve) => setTimeout(resolve, this.applyMs)) },
    clock: { monotonic: () => performance.now() },
    log: () => undefined,
    signal: new AbortController().signal,
    onChange: () => undefined,
  });

  constructor() {
    this.queryClient.open(Object.keys(this.#path.topics));
  }

  receive(wanted: ReturnType<Assigner["getAssignments"]>): void {
    const shared = wanted?.shared.flatMap((part) => [...part.keys()].flatMap((key) => part.get(key)?.item ?? [])) ?? [];
    this.#version += 1;
    this.#path.set(
      new Map([...shared, ...(wanted?.own.values() ?? [])].map((item) => [getItemKey(item), item])),
      this.#version,
    );
  }
}

/** The tasks of `web` run on w1 and their client runs on w2. Node w3 runs nothing. */
function createCluster(webOptions = "") {
  const script = new ScenarioRunner();
  const run = (...lines: readonly string[]): void => {
    for (const line of lines) script.run(line);
  };
  run("nodes w1 w2 w3", "network blue");
  run(`create web replicas=3 network=blue constraint=node.hostname==w1 ${webOptions}`.trim());
  run("create caller network=blue constraint=node.hostname==w2", "work");
  const nodes = { m1: new TestNode(), w1: new TestNode(), w2: new TestNode(), w3: new TestNode() };
  const nodeOf = (id: NodeId): TestNode => nodes[id as keyof typeof nodes];
  let assigner = new Assigner(() => script.world.state, managerFeatures);
  const update = (id: NodeId): void => nodeOf(id).receive(assigner.getAssignments(id));
  const send = async (ms: number): Promise<void> => {
    for (const [id, node] of Object.entries(nodes)) if (node.isConnected) update(asId(id));
    await vi.advanceTimersByTimeAsync(ms);
  };
  const queryClientOf = (id: NodeId) => (nodeOf(id).isConnected ? nodeOf(id).queryClient : undefined);
  let drains = new DrainCoordinator({ assigner, queryClientOf, update });
  script.world.onApplied = (changes) => {
    assigner.onCommit(changes);
    drains.onCommit(changes);
  };
  const changeLeader = (): void => {
    drains.close();
    assigner = new Assigner(() => script.world.state, managerFeatures);
    drains = new DrainCoordinator({ assigner, queryClientOf, update });
  };
  const countDraining = (): number =>
    [...(assigner.getAssignments(asId("w1"))?.own.values() ?? [])].filter((item) => "isDraining" in item).length;
  for (const id of Object.keys(nodes)) update(asId(id));
  return { ...nodes, run, send, changeLeader, countDraining };
}

test("drains a task until the nodes of its clients have removed the task from their load balancers", async () => {
  const { run, send, countDraining, w2, w3 } = createCluster();
  run("scale web 2");
  await vi.advanceTimersByTimeAsync(1_000); // The drain request reaches the node before its new assignments do.
  expect(countDraining()).toBe(1);
  w2.applyMs = 1_500;
  await send(1_499);
  expect(countDraining()).toBe(1);
  await vi.advanceTimersByTimeAsync(1);
  expect([countDraining(), w2.requests, w3.requests]).toEqual([0, 1, 0]);
});

test("waits for every node when the service publishes a port on the routing mesh", async () => {
  const { run, send, countDraining, w3 } = createCluster("port=8080:80");
  w3.applyMs = 1_000;
  run("scale web 2");
  await send(999);
  expect(countDraining()).toBe(1);
  await vi.advanceTimersByTimeAsync(1_010);
  expect(countDraining()).toBe(0);
});

test("times out the drain when a node that runs a client is unreachable", async () => {
  const { run, send, countDraining, w2 } = createCluster();
  w2.isConnected = false;
  run("scale web 2");
  await send(drainTimeoutMs - 1);
  expect(countDraining()).toBe(1);
  await vi.advanceTimersByTimeAsync(1);
  expect(countDraining()).toBe(0);
});

test("does not wait for a node that is down", async () => {
  const { run, send, countDraining, w3 } = createCluster("port=8080:80");
  w3.isConnected = false;
  run("kill w3", "scale web 2");
  await send(10);
  expect(countDraining()).toBe(0);
});

test("resumes a drain after a leader change", async () => {
  const { run, send, changeLeader, countDraining, w2 } = createCluster();
  w2.isConnected = false;
  run("scale web 1");
  changeLeader();
  await send(1_000);
  expect(countDraining()).toBe(2);
  w2.isConnected = true;
  await send(300);
  expect(countDraining()).toBe(0);
});

test("does not drain the tasks of a removed service", () => {
  const { run, countDraining } = createCluster();
  run("rm web");
  expect(countDraining()).toBe(0);
});
