import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import type { Rows, TableName } from "../../model/cluster/view.ts";
import type { Availability } from "../../model/node/node.ts";
import type { Service } from "../../model/service/service.ts";
import { asId } from "../../model/shared/id.ts";
import { isDesiredAlive, isTerminal, type Task } from "../../model/task/task.ts";
import { Assigner } from "../assign/assigner.ts";
import { managerFeatures } from "../control/test/features.ts";
import { createDraft } from "../store/draft.ts";
import type { IndexName } from "../store/index.ts";
import { BaseView, type HiddenRowPredicate } from "../store/reads.ts";
import type { AppliedChange, State } from "../store/state.ts";
import { PlanCache } from "./index/plan-cache.ts";
import { plan } from "./plan.ts";
import { type CycleResult, getVersion, joinCommand, nodeStatus, TestLeader } from "./scenario/leader.ts";
import { networkSpec, serviceSpec } from "./scenario/spec.ts";

/*
 * The cost of a planning cycle must depend on the size of the change, not on the size of the cluster. These tests
 * compare the number of objects read in a small cluster and in a cluster with ten times the nodes and a hundred times
 * the services. They do not measure time.
 */

/** A view of the committed state that counts the rows read. */
class CountingView extends BaseView {
  static rows = 0;
  /** The index keys that were looked up. */
  static readonly keys = new Set<string>();
  readonly #state: State;

  constructor(state: State) {
    super();
    this.#state = state;
  }

  override get<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined {
    CountingView.rows += 1;
    return this.#state.get(table, id);
  }
  override *all<Name extends TableName>(table: Name): Iterable<Rows[Name]> {
    for (const row of this.#state.all(table)) {
      CountingView.rows += 1;
      yield row;
    }
  }
  override find<Name extends TableName>(table: Name, index: IndexName<Name>, key: string): readonly Rows[Name][] {
    const found = this.#state.find(table, index, key);
    CountingView.rows += 1 + found.length;
    CountingView.keys.add(key);
    return found;
  }
  override listKeys<Name extends TableName>(table: Name, index: IndexName<Name>, group: string): readonly string[] {
    return this.#state.listKeys(table, index, group);
  }
  override has<Name extends TableName>(
    table: Name,
    index: IndexName<Name>,
    key: string,
    isHidden: HiddenRowPredicate<Name> = () => false,
  ): boolean {
    CountingView.rows += 1;
    return this.#state.has(table, index, key, (row) => {
      CountingView.rows += 1;
      return isHidden(row);
    });
  }
}

/** The cost of one operation. */
interface Cost {
  /** The number of rows that the cycle read. */
  readonly rows: number;
  /** The number of rows read per node to compute assignments. */
  readonly rowsByNode: number;
  /** The number of nodes whose assignments were recomputed. */
  readonly nodes: number;
  readonly changes: number;
}

/**
 * A cluster in which all tasks are running. It has `services` regular services with four tasks each, one service with
 * 300 tasks, and one global service. For every eight regular services, there is also one service that waits for a
 * virtual IP on a full network.
 */
class Cluster {
  readonly world: TestLeader;
  readonly #assigner: Assigner;
  #nodes = 0;
  #assignerReads = 0;

  constructor(nodes: number, services: number) {
    let view: CountingView | undefined;
    const look = (state: State): CountingView => {
      view ??= new CountingView(state);
      return view;
    };
    this.world = new TestLeader({ wrapView: look });
    this.#assigner = new Assigner(() => look(this.world.state), managerFeatures);
    const names = Array.from({ length: nodes }, (_, index) => `w${index + 1}`);
    this.world.turn(names.map((name) => joinCommand(name, "worker")));
    this.world.observe(...names.map((name) => nodeStatus(asId(name), "ready")));
    const args = ["constraint=node.role==worker", "parallel=4", "restart=any:0"];
    for (let number = 1; number <= services; number += 1) this.#create(`s${number}`, ["replicas=4", ...args]);
    this.#create("large", ["replicas=300", "skein.min-available=90%", ...args]);
    this.#create("everywhere", ["global", "restart=any:0"]);
    this.world.mustRun({ kind: "createNetwork", spec: networkSpec("tiny", ["subnet=10.9.0.0/29"]) });
    for (let number = 0; number <= 5 + services / 8; number += 1) {
      this.#create(`waiting${number}`, ["replicas=0", "network=tiny"]);
    }
    this.#converge();
    for (const { id } of this.world.state.nodes()) this.#assigner.getAssignments(id);
    this.world.onApplied = (changes) => this.#updateAssignments(changes);
  }

  cost(operation: (cluster: Cluster) => CycleResult): Cost {
    operation(this); // Run the operation once without measuring it, because the first run may fill caches.
    this.#converge();
    CountingView.rows = 0;
    this.#nodes = 0;
    this.#assignerReads = 0;
    const { changes } = operation(this);
    const [nodes, assignerReads] = [this.#nodes, this.#assignerReads];
    const cost = {
      rows: CountingView.rows - assignerReads,
      rowsByNode: assignerReads / Math.max(1, nodes),
      nodes,
      changes: changes.length,
    };
    this.#converge();
    return cost;
  }

  report(tasks: readonly Task[], state: "running" | "failed" | "shutdown"): CycleResult {
    const reports = tasks.map((task) => ({ taskId: task.id, state, timestamp: 0, message: "" }));
    return this.world.observe(
      ...reports.map((report, at) => {
        return { kind: "reports", nodeId: assertPresent(tasks[at]?.nodeId, "its node"), reports: [report] } as const;
      }),
    );
  }

  update(name: string, word: string): CycleResult {
    const { id, spec } = this.#service(name);
    const version = getVersion(this.world.state, "service", id);
    const next = serviceSpec(name, [word], spec);
    return this.world.mustRun({
      kind: "updateService",
      id,
      version,
      spec: next,
      registryAuthFrom: "spec",
      rollback: false,
    });
  }

  /** Adds one replica. */
  scale(name: string): CycleResult {
    const replicas = this.#service(name).spec.Mode.Replicated?.Replicas ?? 1;
    return this.update(name, `replicas=${replicas + 1}`);
  }

  fail(name: string): CycleResult {
    const tasks = this.world.state.tasksOfService(this.#service(name).id);
    return this.report(tasks.filter((task) => task.status.state === "running").slice(0, 1), "failed");
  }

  lose(): CycleResult {
    const ready = [...this.world.state.nodes()].filter(({ id, status }) => status.state === "ready" && id !== "m1");
    return this.world.observe(...ready.slice(0, 1).map(({ id }) => nodeStatus(id, "down")));
  }

  restore(): CycleResult {
    const down = [...this.world.state.nodes()].filter(({ status }) => status.state === "down");
    return this.world.observe(...down.slice(0, 1).map(({ id }) => nodeStatus(id, "ready")));
  }

  /** Drains one more node. */
  drain(): CycleResult {
    return this.#offer("active", "drain");
  }

  undrain(): CycleResult {
    return this.#offer("drain", "active");
  }

  #offer(from: Availability, to: Availability): CycleResult {
    const nodes = [...this.world.state.nodes()].filter(({ id, spec }) => spec.Availability === from && id !== "m1");
    const { id, spec } = assertPresent(nodes[0], "a node");
    const version = getVersion(this.world.state, "node", id);
    return this.world.mustRun({ kind: "updateNode", id, version, spec: { ...spec, Availability: to } });
  }

  /** Runs cycles and reports until every task is in its desired state and nothing is due. */
  #converge(): void {
    const { world } = this;
    for (let round = 0; round < 6; round += 1) {
      world.now += 10_000;
      world.turn([]);
      while (world.wakeAt <= world.now) world.turn([]);
      const tasks = [...world.state.tasks()].filter((task) => task.nodeId !== undefined && !isTerminal(task));
      const isUp = (task: Task): boolean => world.state.node(task.nodeId ?? asId(""))?.status.state === "ready";
      this.report(
        tasks.filter((task) => isUp(task) && isDesiredAlive(task) && task.status.state !== "running"),
        "running",
      );
      this.report(
        tasks.filter((task) => isUp(task) && !isDesiredAlive(task)),
        "shutdown",
      );
    }
  }

  #create(name: string, args: readonly string[]): void {
    this.world.mustRun({ kind: "createService", spec: serviceSpec(name, args) });
  }

  #updateAssignments(changes: readonly AppliedChange[]): void {
    const before = CountingView.rows;
    const affected = this.#assigner.onCommit(changes);
    const nodes = affected.affectsAll ? [...this.world.state.nodes()].map(({ id }) => id) : [...affected.nodes];
    this.#nodes += nodes.length;
    for (const id of nodes) this.#assigner.getAssignments(id);
    this.#assignerReads += CountingView.rows - before;
  }

  #service(name: string): Service {
    return assertPresent(this.world.state.serviceByName(name), name);
  }
}

// Both clusters have about the same number of tasks per node. The large cluster has 3,600 tasks.
const small = new Cluster(8, 8);
const large = new Cluster(80, 800);
const tasksByNode = 50;

test.each<[string, (cluster: Cluster) => CycleResult]>([
  ["a small service is updated", (cluster) => cluster.update("s1", `image=x:${cluster.world.state.index}`)],
  ["a small service is scaled up", (cluster) => cluster.scale("s2")],
  ["a large service is scaled up", (cluster) => cluster.scale("large")],
  ["a task of a large service fails", (cluster) => cluster.fail("large")],
  ["a task of a small service fails", (cluster) => cluster.fail("s3")],
])("reads a constant number of objects regardless of cluster size: %s", (_, operation) => {
  const [inSmall, inLarge] = [small.cost(operation), large.cost(operation)];
  expect(inLarge.changes).toBe(inSmall.changes);
  expect(inLarge.rows).toBeLessThanOrEqual(inSmall.rows + 5);
  expect(inLarge.rows).toBeLessThan(110);
  expect(inLarge.nodes).toBeLessThanOrEqual(inLarge.changes);
  expect(inLarge.rowsByNode).toBeLessThan(4 * tasksByNode);
});

test.each<[string, (cluster: Cluster) => CycleResult]>([
  ["fails", (cluster) => cluster.lose()],
  ["recovers", (cluster) => cluster.restore()],
  ["is drained", (cluster) => cluster.drain()],
  ["is active again", (cluster) => cluster.undrain()],
])("reads only the affected tasks when a node %s", (_, operation) => {
  const cost = large.cost(operation);
  expect(cost.changes).toBeLessThan(3 * tasksByNode);
  expect(cost.rows).toBeLessThan(56 * tasksByNode);
  expect(cost.nodes).toBeLessThanOrEqual(1 + tasksByNode);
  expect(cost.rowsByNode).toBeLessThan(4 * tasksByNode);
});

test("reads only the terminated task while a large service is being removed", () => {
  let view: CountingView | undefined;
  const world = new TestLeader({
    wrapView: (state) => {
      view ??= new CountingView(state);
      return view;
    },
  });
  world.turn([joinCommand("w1", "worker")]);
  world.observe(nodeStatus(asId("w1"), "ready"));
  world.mustRun({
    kind: "createService",
    spec: serviceSpec("leaving", ["replicas=200", "constraint=node.role==worker"]),
  });
  const { id } = assertPresent(world.state.serviceByName("leaving"), "the service");
  const end = (tasks: readonly Task[]): CycleResult => {
    const reports = tasks.map(({ id: taskId }) => ({ taskId, state: "shutdown", timestamp: 0, message: "" }) as const);
    return world.observe({ kind: "reports", nodeId: asId("w1"), reports });
  };
  const [first, second, ...others] = world.state.tasksOfService(id);
  world.mustRun({ kind: "removeService", id });
  end([assertPresent(first, "a task")]);
  CountingView.rows = 0;
  expect(end([assertPresent(second, "another")]).changes).toHaveLength(1);
  expect(CountingView.rows).toBeLessThan(30);
  end(others);
  expect(world.state.service(id)).toBe(undefined);
});

test("searches a full network for a free address only once", () => {
  let view: CountingView | undefined;
  const world = new TestLeader({
    wrapView: (state) => {
      view ??= new CountingView(state);
      return view;
    },
  });
  world.mustRun({ kind: "createNetwork", spec: networkSpec("net", ["subnet=10.9.0.0/24"]) });
  world.mustRun({ kind: "createService", spec: serviceSpec("early", ["replicas=260", "network=net"]) });
  CountingView.rows = 0;
  world.mustRun({ kind: "createService", spec: serviceSpec("late", ["replicas=100", "network=net"]) });
  expect(CountingView.rows).toBeLessThan(3_000);
});

test("stops reading services once the budget of the planning cycle is exhausted", () => {
  const world = new TestLeader();
  const large = ["replicas=10000", "constraint=node.role==worker"];
  // A cycle processes services in ID order, and the large services come first.
  for (const [name, args] of Object.entries({ a: ["replicas=1"], b: ["replicas=1"], c: large, d: large })) {
    world.mustRun({ kind: "createService", spec: serviceSpec(name, args) });
    while (world.wakeAt <= world.now) world.turn([]);
  }
  CountingView.keys.clear();
  const options = { now: world.now, mint: world.mint, dirty: "everything", cache: new PlanCache() } as const;
  plan(createDraft(new CountingView(world.state)), options);
  const read = [...world.state.services()].filter(({ id }) => CountingView.keys.has(id));
  expect(read.map(({ spec }) => spec.Name)).toEqual(["c", "d"]);
});
