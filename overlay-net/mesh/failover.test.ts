import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { asId } from "../../model/shared/id.ts";
import { type AssignmentItem, getItemKey, type TaskAddress } from "../../model/task/assignment.ts";
import { computeDesiredState } from "../desired-state.ts";
import { buildZone, lookUpAddresses } from "../dns/zone.ts";
import { BackendFailover } from "./failover.ts";
import { silenceMs } from "./liveness.ts";
import { getTaskTag } from "./peer-message.ts";

/** The view of node 1. Task N runs on node N, and node 2 is the faulty node. */
interface Situation {
  readonly now?: number;
  readonly backends?: readonly number[];
  readonly starting?: readonly number[];
  readonly silentMs?: number;
  /** The task that node 2 announces as down. */
  readonly announced?: number;
  readonly isLocalTaskDown?: true;
  /** The node that has the overlay address of task 2, or 0. */
  readonly owner?: number;
  readonly peers?: readonly number[];
  readonly replaced?: readonly TaskAddress[];
  readonly fenced?: readonly TaskAddress[];
}

const [networkId, serviceId] = [asId<"network">("app"), asId<"service">("web")];
const getTaskId = (index: number) => asId<"task">(`t${index}`);
const getNode = (slice: number) => ({ nodeId: asId<"node">(`n${slice}`), slice, dataPathAddress: `192.0.2.${slice}` });
const task2 = ["10.200.2.7", "10.0.1.2"];
const onTask2 = (action: string): string[] => task2.map((address) => `${action} ${address}`);

function buildItems({
  backends = [1, 2, 3],
  starting = [],
  owner = 2,
  peers = [2, 3],
  fenced = [],
  replaced = [],
  isLocalTaskDown,
}: Situation): readonly AssignmentItem[] {
  const onNetwork = (index: number) => ({ taskId: getTaskId(index), address: `10.0.1.${index}`, names: [`t${index}`] });
  const onMesh = (index: number) => ({ taskId: getTaskId(index), address: `10.200.${index}.7`, port: 80 });
  const subnet = { subnet: "10.0.1.0/24", gateway: "10.0.1.254" };
  return [
    { kind: "self", ...getNode(1), hostname: "n1", meshPool: "10.200.0.0/16", dataPathPort: 1, wantedRole: "worker" },
    ...peers.map((index) => ({ kind: "peer", ...getNode(index), ...(index === 2 && { fenced, replaced }) }) as const),
    { kind: "network", id: networkId, name: "app", vni: 4_097, ...subnet, internal: false, labels: {}, options: {} },
    ...[1, owner, 3].flatMap((node, at) =>
      node === 0 ? [] : ({ kind: "endpoint", networkId, ...onNetwork(at + 1), ...getNode(node) } as const),
    ),
    {
      kind: "service",
      networkId,
      serviceId,
      names: ["web"],
      backends: backends.map(onNetwork),
      starting: starting.map(onNetwork),
    },
    { kind: "port", mode: "ingress", protocol: "tcp", publishedPort: 80, serviceId, backends: backends.map(onMesh) },
    {
      ...{ kind: "task", id: getTaskId(1), serviceId, serviceName: "web", slot: 1, serviceLabels: {}, ports: [] },
      ...{ desiredState: "running", gatewayAddress: "10.200.1.7", ...(isLocalTaskDown && { isDown: true }) },
      spec: { ContainerSpec: { Image: "busybox" }, ForceUpdate: 0, Runtime: "container" },
      attachments: [{ networkId, address: "10.0.1.1/24", aliases: [] }],
    },
  ];
}

/** Starts with a healthy cluster, and returns a function that plans the next situation. */
function start() {
  const failover = new BackendFailover();
  const next = (situation: Situation) => {
    const { now = 0, silentMs, announced = 0 } = situation;
    const assignments = new Map(buildItems(situation).map((item) => [getItemKey(item), item]));
    const assigned = computeDesiredState(assignments, 1_500);
    assert(assigned !== undefined);
    const silent = new Map(silentMs === undefined ? [] : [[2, silentMs]]);
    const announcements = new Map([[2, { downTasks: [getTaskTag(getTaskId(announced))] }]]);
    const plan = failover.plan(assigned, assignments, { silent, announcements }, now);
    const { ports, networks, rejected = [], unresponsive = [] } = plan.desired;
    return {
      ...plan,
      used: [ports[0], networks.get(networkId)?.services[0]].map((item) =>
        item?.backends.map(({ taskId }) => taskId).join(),
      ),
      rejected: rejected.map(({ address }) => address),
      unresponsive: unresponsive.map(({ address }) => address),
      actions: plan.actions.map((action) => `${action.do} ${action.address}`),
    };
  };
  next({});
  return next;
}

test.each<[string, Situation, string]>([
  ["avoids a silent node", { silentMs: silenceMs.unresponsive }, "t1,t3"],
  ["keeps the last backend on a silent node", { backends: [2], silentMs: silenceMs.abandoned }, "t2"],
  ["avoids a task that its node announces as down", { announced: 2 }, "t1,t3"],
  ["ignores an announcement about the task of another node", { announced: 3 }, "t1,t2,t3"],
  ["avoids a local task that is down", { isLocalTaskDown: true }, "t2,t3"],
  ["prefers a silent task to a dead task", { backends: [1, 2], isLocalTaskDown: true, silentMs: 2_000 }, "t2"],
])("%s", (_, situation, used) => {
  expect(start()(situation)).toMatchObject({ used: [used, used], rejected: [] });
});

test("empties the virtual IP but keeps the DNS records when the only task is down", () => {
  const { used, desired } = start()({ backends: [2], announced: 2 });
  expect(used).toEqual(["t2", ""]);
  expect(lookUpAddresses(buildZone(desired), "10.200.1.7", "web")).toContain("10.0.1.2");
});

test("announces a local task that is down only while it is a backend", () => {
  expect(start()({ isLocalTaskDown: true }).downTasks).toEqual([getTaskTag(getTaskId(1))]);
  expect(start()({ isLocalTaskDown: true, backends: [2] }).downTasks).toEqual([]);
});

test("removes a task that is down from its service's DNS records, and keeps the task's own name", () => {
  const zone = buildZone(start()({ announced: 2 }).desired);
  expect(lookUpAddresses(zone, "10.200.1.7", "web")).toEqual(["10.0.1.1", "10.0.1.3"]);
  expect(lookUpAddresses(zone, "10.200.1.7", "t2")).toEqual(["10.0.1.2"]);
});

test("removes a task that only has DNS records while its node is silent", () => {
  const resolve = (situation: Situation) =>
    lookUpAddresses(buildZone(start()({ backends: [1], starting: [2], ...situation }).desired), "10.200.1.7", "web");
  expect(resolve({ announced: 2 })).toEqual(["10.0.1.1", "10.0.1.2"]);
  expect(resolve({ silentMs: silenceMs.unresponsive })).toEqual(["10.0.1.1"]);
});

test.each<[string, Situation, readonly string[]]>([
  ["a removed task on a responsive node", { backends: [1], owner: 0 }, []],
  ["a removed task after a short silence", { backends: [1], silentMs: silenceMs.unresponsive }, []],
  ["a removed task on a lost node", { backends: [1], silentMs: silenceMs.lost }, task2],
  ["a task whose node was removed", { backends: [1], peers: [3] }, task2],
  ["a listed task on an unreachable node", { silentMs: silenceMs.unreachable }, []],
  ["a listed task after a long silence", { silentMs: silenceMs.abandoned }, task2],
  ["a lost task whose address a peer reuses", { backends: [1], silentMs: silenceMs.lost, owner: 3 }, ["10.200.2.7"]],
  ["a lost task whose address this node reuses", { backends: [1], silentMs: silenceMs.lost, owner: 1 }, ["10.200.2.7"]],
])("decides which addresses to reject for %s", (_, situation, rejected) => {
  expect(start()(situation).rejected).toEqual(rejected);
});

test.each<[string, Situation, readonly string[]]>([
  ["an avoided task on a silent node", { silentMs: silenceMs.unresponsive }, ["10.0.1.2"]],
  ["a removed task on a silent node", { backends: [1], silentMs: silenceMs.unresponsive }, ["10.0.1.2"]],
  ["the last task of a service", { backends: [2], silentMs: silenceMs.abandoned }, []],
  ["a removed task on a responsive node", { backends: [1] }, []],
  ["a task whose address is rejected", { backends: [1], silentMs: silenceMs.lost }, []],
  ["a task whose address a peer reuses", { backends: [1], silentMs: silenceMs.unresponsive, owner: 3 }, []],
])("decides whether to refuse new direct connections to %s", (_, situation, unresponsive) => {
  expect(start()(situation).unresponsive).toEqual(unresponsive);
});

test("refuses new direct connections again after a reset, until the node responds", () => {
  const next = start();
  const steps = [0, 2_000, 4_000, 6_000].map((now) => next({ now, silentMs: silenceMs.abandoned }));
  expect(steps.map(({ unresponsive }) => unresponsive)).toEqual([[], [], [], ["10.0.1.2"]]);
  expect(next({ now: 7_000 }).unresponsive).toEqual([]);
});

test("repeats the challenge, and then releases a lost address", () => {
  const next = start();
  expect(next({ silentMs: silenceMs.unresponsive }).actions).toEqual(onTask2("rebalance"));
  const steps = [0, 1_000, 2_000, 4_000, 6_000, 8_000].map((now) =>
    next({ now, backends: [1], silentMs: silenceMs.lost }),
  );
  const challenge = onTask2("challenge");
  expect(steps.map(({ actions }) => actions)).toEqual([challenge, [], challenge, challenge, onTask2("delete"), []]);
  expect(steps[0]).toMatchObject({ wakeAt: 2_000, lostMeshAddresses: new Set(["10.200.2.7"]) });
  expect(steps[4]).toMatchObject({ wakeAt: Number.POSITIVE_INFINITY, rejected: [] });
});

test("resets the connections to a task that a quick reboot has ended", () => {
  const next = start();
  next({ silentMs: silenceMs.unresponsive });
  expect(next({})).toMatchObject({ actions: onTask2("challenge"), rejected: [] });
  expect(next({ backends: [1], owner: 0 }).rejected).toEqual(["10.0.1.2"]);
});

test("challenges the connections to a restarted task whose node was never silent", () => {
  const next = start();
  expect(next({ announced: 2 }).actions).toEqual([]);
  expect(next({}).actions).toEqual(onTask2("challenge"));
  expect(next({}).actions).toEqual([]);
});

test("watches the node of a removed backend for one more minute", () => {
  const next = start();
  expect(next({ backends: [1, 3] }).suspectNodes).toEqual(new Set([2]));
  expect([59_999, 60_000].map((now) => next({ now, backends: [1, 3] }).backendNodes.has(2))).toEqual([true, false]);
});

test("rejects the valid addresses of a fence for as long as it is assigned", () => {
  const next = start();
  const fenced = [{ address: "10.200.2.7" }, { address: "10.0.1.2", networkId }, { address: "invalid" }];
  expect(next({ fenced }).actions).toEqual(onTask2("challenge"));
  for (let now = 0; now < 100_000; now += 10_000) expect(next({ now, fenced }).rejected).toEqual(task2);
  expect(next({ now: 100_000 }).rejected).toEqual([]);
});

const afterReplacement = {
  backends: [1, 3],
  replaced: [{ address: "10.200.2.7" }, { address: "10.0.1.2", networkId }],
};

test("resets the connections to a replaced task whose node still responds to probes", () => {
  const next = start();
  expect(next(afterReplacement)).toMatchObject({ rejected: [], wakeAt: 3_000 });
  expect(next({ ...afterReplacement, now: 3_000 })).toMatchObject({ rejected: task2, actions: onTask2("challenge") });
  expect(next({ now: 4_000 }).rejected).toEqual([]);
});

test("keeps the connections to a replaced task while its node reconnects after an interruption", () => {
  const next = start();
  next({ ...afterReplacement, silentMs: silenceMs.unresponsive });
  expect(next({ ...afterReplacement, now: 3_000 }).rejected).toEqual([]);
  expect(next({ now: 6_000 }).rejected).toEqual([]);
});
