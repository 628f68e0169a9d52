import { expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import type { Command } from "../../../model/cluster/command.ts";
import { asId } from "../../../model/shared/id.ts";
import { limits } from "../../../model/shared/limit.ts";
import type { TaskReport } from "../../../model/task/assignment.ts";
import { requestOption } from "../../../model/task/standalone.ts";
import { TestLeader } from "../../plan/scenario/leader.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";

const nodeId = asId<"node">("m1");
const http = { Protocol: "tcp", TargetPort: 80, PublishedPort: 8080 } as const;
type Attach = Command & { kind: "attach" };

function cluster() {
  const harness = new TestLeader();
  harness.mustRun({ kind: "createNetwork", spec: networkSpec("apps", ["attachable", "subnet=10.9.0.0/24"]) });
  const network = assertPresent(harness.state.networkByName("apps"), "the network").id;
  const submit = (command: Command) => assertPresent(harness.turn([command]).results[0], "a result");
  const networks = [{ Target: network, DriverOpts: { [requestOption]: "{}" } }];
  /** Creates a container, as a node does for `docker create`. */
  const create = (part: Partial<Attach> = { bindings: [], phase: "stopped" }) => {
    const command: Attach = { kind: "attach", nodeId, networks, ...part };
    const id = asId<"service">((submit(command) as { id: string }).id);
    const task = () => [...harness.state.tasksOfService(id)][0];
    const report = (more: Partial<TaskReport>) => {
      const taskId = assertPresent(task(), "the task").id;
      const reports = [{ taskId, state: "running", timestamp: 0, message: "attached", ...more } as const];
      harness.observe({ kind: "reports", nodeId, reports });
    };
    report(part.bindings ? { isStopped: true } : {});
    const start = () => submit({ ...command, id, phase: "start" });
    return { task, report, start, ports: () => task()?.ports.map(({ PublishedPort }) => PublishedPort) };
  };
  return { world: harness, network, submit, create };
}

test("rejects the second container when two containers with the same port start concurrently", () => {
  const { create } = cluster();
  const [first, second] = [create({ bindings: [http] }), create({ bindings: [http] })];
  first.start();
  expect(second.start()).toMatchObject({ message: expect.stringContaining("port is already allocated") });
  first.report({ isStopped: true }); // The engine failed to start the first container.
  second.start();
  expect([first.ports(), second.ports()]).toEqual([[], [8080]]);
});

test("publishes the first free port of a range", () => {
  const { create } = cluster();
  const [fixed, ranged] = [create({ bindings: [http] }), create({ bindings: [{ ...http, LastPublishedPort: 8090 }] })];
  fixed.report({ isStopped: false });
  ranged.report({ isStopped: false });
  fixed.report({ isStopped: true });
  ranged.report({ isStopped: false });
  expect(ranged.ports()).toEqual([8081]);
});

test("does not let a running container and the routing mesh publish the same port", () => {
  const { create, submit } = cluster();
  const container = create({ bindings: [http] });
  const publish = () => submit({ kind: "createService", spec: serviceSpec("web", ["port=8080:80"]) });
  container.report({ isStopped: false });
  expect(publish()).toMatchObject({ message: expect.stringContaining("port '8080' is already in use") });
  container.report({ isStopped: true });
  expect(publish()).toMatchObject({ warnings: [] });
  expect(container.start()).toMatchObject({ message: expect.stringContaining("port is already allocated") });
});

test("treats a network as in use while one of its containers is about to start", () => {
  const { create, submit, network } = cluster();
  create().start();
  expect(submit({ kind: "removeNetwork", id: network })).toMatchObject({ message: expect.stringContaining("in use") });
});

test("limits the number of addresses reserved for stopped containers", () => {
  const { create, world: harness } = cluster();
  const running = create();
  running.report({ isStopped: false });
  for (let count = 0; count < limits.stoppedContainersPerNodeMax + 5; count += 1) create();
  expect([...harness.state.tasks()]).toHaveLength(limits.stoppedContainersPerNodeMax + 1);
  expect(running.task()).toBeDefined();
});

test.each([
  ["any address", {}],
  ["a static address", { Address: "10.9.0.77" }],
])("reserves one address when a node repeats the request to connect a container with %s", (_, address) => {
  const { submit, network, world: harness } = cluster();
  const command: Attach = { kind: "attach", nodeId, networks: [{ Target: network, ...address }], containerId: "abc" };
  const [first, sameCycle] = harness.turn([command, command]).results;
  expect([sameCycle, submit(command)]).toEqual([first, first]);
  expect([...harness.state.tasks()]).toHaveLength(1);
  expect(submit({ ...command, networks: [{ Target: network }], containerId: "def" })).not.toEqual(first);
});
