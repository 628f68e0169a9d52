import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { complete } from "../../../base/pausable.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { Observation } from "../../../model/cluster/observation.ts";
import type { Change } from "../../../model/cluster/view.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import { isLive, type Task } from "../../../model/task/task.ts";
import { managerFeatures } from "../../control/test/features.ts";
import { UnplannableError } from "../../plan/fault/unplannable.ts";
import { joinCommand, nodeStatus, TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";
import type { Draft } from "../../store/draft.ts";
import { apply } from "../../store/state.ts";
import { IncrementalPlanner } from "./planning.ts";
import { type Input, type Outcome, runPlanningCycle } from "./planning-cycle.ts";
import { splitReports } from "./split-reports.ts";

/*
 * Once the managers have accepted a change, every resulting Raft entry must fit within the size limit. These tests run
 * the real planning cycle, commands and planner, without Raft.
 */

class Leader {
  readonly #world = new TestLeader();
  readonly state = this.#world.state;
  readonly quarantine: string[] = [];
  readonly #planning = new IncrementalPlanner();

  constructor(workers: number) {
    for (let number = 1; number <= workers; number += 1) this.addWorker(`w${number}`);
  }

  addWorker(name: string): void {
    this.submit(joinCommand(name, "worker"));
    this.observe(nodeStatus(asId(name), "ready"));
  }

  /** Runs planning cycles until all inputs are processed and the plan is complete. Throws the first error. */
  run(inputs: readonly Input[]): void {
    const { now, mint } = this.#world;
    const outcomes: Outcome[] = [];
    for (let cycles = 0, wakeAt = now; outcomes.length < inputs.length || wakeAt <= now; cycles += 1) {
      expect(cycles).toBeLessThan(500);
      const cycle = complete(
        runPlanningCycle(this.state, inputs.slice(outcomes.length), {
          context: { now, mint, voters: [], features: managerFeatures },
          plan: (draft) => this.#planning.plan(draft, { now, mint }),
          quarantine: (error) => this.quarantine.push(...this.#planning.quarantine(error, now)),
          onInternalError: (error) => expect.unreachable(error.stack),
        }),
      );
      expect(cycle.entry?.bytes.length ?? 0).toBeLessThanOrEqual(limits.proposalBytesMax);
      if (cycle.entry !== undefined) this.store(cycle.entry.changes);
      this.#planning.markCommitted();
      outcomes.push(...cycle.outcomes);
      wakeAt = cycle.wakeAt;
    }
    for (const outcome of outcomes) if (outcome.kind === "refused") throw outcome.error;
  }

  submit(...commands: readonly Command[]): void {
    this.run(commands.map((command) => ({ kind: "command", command })));
  }

  create(...specs: readonly ServiceSpec[]): void {
    this.submit(...specs.map((spec) => ({ kind: "createService", spec }) as const));
  }

  observe(whole: Observation): void {
    this.run(splitReports(this.state, whole).map((observation) => ({ kind: "observation", observation })));
  }

  store(changes: readonly Change[]): void {
    apply(this.state, { index: this.state.index + 1, nowMs: this.#world.now, changes });
  }

  /** Stores objects directly, as an older leader would have stored them, and then replans everything. */
  inherit(changes: readonly Change[]): void {
    this.store(changes);
    this.#planning.markLost();
    this.run([]);
  }

  count(isCounted: (task: Task) => boolean): number {
    return [...this.state.tasks()].filter(isCounted).length;
  }
}

/** Creates twelve services of nearly the maximum size, all on w1. Together they exceed the entry size limit. */
function withLargeServices(): Leader {
  const leader = new Leader(1);
  const names = Array.from({ length: 12 }, (_, at) => `s${at}`);
  const specs = names.map((name) => serviceSpec(name, ["constraint=node.role==worker"]));
  leader.create(...specs.map((spec) => ({ ...spec, Labels: { [spec.Name]: "€".repeat(340_000) } })));
  leader.addWorker("w2");
  return leader;
}

function withNetworks(spec: ServiceSpec, Networks: NonNullable<ServiceSpec["Networks"]>): ServiceSpec {
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } };
}

test("moves the tasks of a failed node when their services have large labels", () => {
  const leader = withLargeServices();
  leader.observe(nodeStatus(asId("w1"), "down"));
  expect(leader.count((task) => task.nodeId === "w2" && isLive(task))).toBe(12);
  expect(leader.quarantine).toEqual([]);
});

test("accepts status reports that exceed the Raft entry size limit", () => {
  const leader = withLargeServices();
  const tasks = [...leader.state.tasks()];
  const reports = tasks.map(({ id }) => ({ taskId: id, state: "running", timestamp: 0, message: "" }) as const);
  leader.observe({ kind: "reports", nodeId: asId("w1"), reports });
  expect(leader.count((task) => task.status.state === "running")).toBe(12);
});

test("removes a node even if its tasks do not fit into one Raft entry", () => {
  const leader = withLargeServices();
  leader.submit({ kind: "removeNode", id: asId("w1"), force: true });
  expect(leader.count((task) => task.status.state === "orphaned")).toBe(12);
  expect(leader.count((task) => task.nodeId === "w2" && isLive(task))).toBe(12);
});

test("creates all replicas when every task has large network aliases", () => {
  const leader = new Leader(1);
  leader.submit({ kind: "createNetwork", spec: networkSpec("net", []) });
  const Aliases = Array.from({ length: 1_000 }, (_, at) => `${"a".repeat(55)}${at}`);
  leader.create(withNetworks(serviceSpec("web", ["replicas=200"]), [{ Target: "net", Aliases }]));
  expect(leader.count((task) => task.status.state === "assigned")).toBe(200);
  expect(leader.quarantine).toEqual([]);
});

test("moves the tasks of a failed node when their networks have large labels", () => {
  const leader = new Leader(1);
  const names = Array.from({ length: 140 }, (_, at) => `n${at}`);
  const Labels = { large: "x".repeat(limits.specBytesMax - 1_000) };
  leader.submit(
    ...names.map((name) => ({ kind: "createNetwork", spec: { ...networkSpec(name, []), Labels } }) as const),
  );
  leader.create(
    ...names.map((name) => withNetworks(serviceSpec(name, ["constraint=node.role==worker"]), [{ Target: name }])),
  );
  leader.addWorker("w2");
  leader.observe(nodeStatus(asId("w1"), "down"));
  expect(leader.count((task) => task.nodeId === "w2" && isLive(task))).toBe(140);
  expect(leader.quarantine).toEqual([]);
});

test("deletes a long task history over several planning cycles", () => {
  const leader = new Leader(1);
  leader.create(serviceSpec("web", []));
  const task = assertPresent([...leader.state.tasks()][0], "a task");
  const ended = { ...task, desiredState: "shutdown", status: { ...task.status, state: "shutdown" } } as const;
  const ids = Array.from({ length: limits.taskDeletionsPerCycleMax + 100 }, (_, at) => asId<"task">(`old${at}`));
  const index = leader.state.index;
  leader.inherit(ids.map((id) => ({ table: "task", id, row: { ...ended, id } })));
  expect(leader.count(() => true)).toBe(6);
  expect(leader.state.index - index).toBe(3);
});

test("quarantines an oversized service that an older version accepted", () => {
  const leader = new Leader(1);
  leader.create(serviceSpec("old", ["replicas=0"]));
  const service = assertPresent(leader.state.serviceByName("old"), "the service");
  const spec = { ...serviceSpec("old", []), Labels: { large: "x".repeat(limits.proposalBytesMax) } };
  leader.inherit([{ table: "service", id: service.id, row: { ...service, spec } }]);
  expect(leader.quarantine).toEqual([expect.stringMatching(/^service old is set aside: the change exceeds the limit/)]);
  leader.create(serviceSpec("web", []));
  expect(leader.count((task) => task.serviceName === "web")).toBe(1);
});

test("rejects only the command that makes planning fail", () => {
  const { state, mint } = new TestLeader();
  const network = assertPresent([...state.networks()][0], "a network");
  const plan = (draft: Draft): number => {
    if (draft.serviceByName("bad") !== undefined) throw new UnplannableError([], { cause: new Error("cannot") });
    draft.drop("network", network.id);
    return 0;
  };
  const input = { kind: "command", command: { kind: "createService", spec: serviceSpec("bad", []) } } as const;
  const ignore = (): void => undefined;
  const cycle = complete(
    runPlanningCycle(state, [input], {
      context: { now: 1, mint, voters: [], features: managerFeatures },
      plan,
      quarantine: ignore,
      onInternalError: ignore,
    }),
  );
  expect(cycle).toMatchObject({ outcomes: [{ kind: "refused" }], entry: { changes: [{ id: network.id }] } });
});

test("runs the planner at most twice per cycle for large commands", () => {
  const { state, mint } = new TestLeader();
  const Data = "A".repeat(1_300_000);
  const inputs = Array.from(
    { length: 64 },
    (_, at): Input => ({
      kind: "command",
      command: { kind: "createConfig", spec: { Name: `c${at}`, Labels: {}, Data } },
    }),
  );
  let plans = 0;
  const plan = (): number => ++plans;
  const cycle = complete(
    runPlanningCycle(state, inputs, {
      context: { now: 1, mint, voters: [], features: managerFeatures },
      plan,
      quarantine: () => expect.unreachable(),
      onInternalError: () => expect.unreachable(),
    }),
  );
  expect({ plans, taken: cycle.outcomes.length }).toEqual({ plans: 2, taken: 1 });
});

test("rejects a service that needs more host ports than a node has", () => {
  const leader = new Leader(0);
  const Ports = Array.from(
    { length: 1_000 },
    (_, at) => ({ Protocol: "tcp", TargetPort: at + 1, PublishMode: "host" }) as const,
  );
  expect(() => leader.create({ ...serviceSpec("web", ["replicas=3"]), EndpointSpec: { Ports } })).toThrow(
    /^no free tcp port is left/,
  );
  expect(leader.count(() => true)).toBe(0);
});
