import { describe, expect, test } from "vitest";
import { asId } from "../../base/id.ts";
import type { DesiredDataPlane } from "../desired-state.ts";
import {
  findUnresponsiveProxyBackends,
  getBackendNodeIndexes,
  getProbeAddress,
  LivenessTracker,
  RecentProxyBackends,
  withoutUnresponsiveBackends,
} from "./liveness.ts";

const probeTimeoutMs = 500;
const hourMs = 3_600_000;

/**
 * Simulates the prober for the given duration. Returns each change to the set of unresponsive nodes as a time and a
 * list of node indexes, such as "4000: 2,3".
 */
function run(
  nodes: LivenessTracker,
  span: readonly [number, number],
  responds: (nodeIndex: number, now: number) => boolean,
) {
  const changes: string[] = [];
  const open: { readonly slice: number; readonly at: number; readonly result: "answered" | "missed" }[] = [];
  let before = [...nodes.silent].join();
  let questions = 0;
  for (let now = span[0]; now < span[1]; ) {
    for (const nodeIndex of nodes.takeDueProbes(now)) {
      questions += 1;
      const isAnswered = responds(nodeIndex, now);
      open.push({
        slice: nodeIndex,
        at: isAnswered ? now + 1 : now + probeTimeoutMs,
        result: isAnswered ? "answered" : "missed",
      });
    }
    open.sort((left, right) => left.at - right.at);
    now = Math.max(now, Math.min(open[0]?.at ?? span[1], nodes.wakeAt ?? span[1]));
    for (let next = open[0]; next !== undefined && next.at <= now; next = open[0]) {
      open.shift();
      nodes[next.result](next.slice, now);
    }
    const after = [...nodes.silent].join();
    if (after !== before) changes.push(`${now}: ${after}`);
    before = after;
  }
  return { changes, questions };
}

function startTracker(...nodeIndexes: readonly number[]): LivenessTracker {
  const nodes = new LivenessTracker();
  nodes.watch(new Set(nodeIndexes), 0);
  return nodes;
}

describe("failure detection", () => {
  test("marks a failed node unresponsive after four seconds", () => {
    const { changes } = run(startTracker(2, 3), [0, 60_000], (nodeIndex, now) => nodeIndex === 2 || now >= 20_000);
    expect(changes).toEqual(["4000: 3", "20501: "]);
  });

  test("does not mark a node unresponsive when it pauses for three seconds", () => {
    expect(run(startTracker(2, 3), [0, 60_000], (_, now) => now < 10_000 || now > 13_000).changes).toEqual([]);
  });

  test("tolerates 10% packet loss in each direction", () => {
    let state = 1;
    const random = (): number => {
      state = (state * 48_271) % 2_147_483_647; // The Park-Miller pseudorandom number generator.
      return state / 2_147_483_647;
    };
    const isThrough = (): boolean => random() >= 0.1 && random() >= 0.1;
    expect(run(startTracker(2, 3, 4, 5), [0, 4 * hourMs], isThrough).changes).toEqual([]);
  });

  test("drops the state of a node that is no longer watched", () => {
    const nodes = startTracker(2, 3);
    run(nodes, [0, 5_000], () => false);
    nodes.watch(new Set([3]), 5_000);
    expect([...nodes.silent]).toEqual([3]);
    nodes.answered(2, 5_000); // A late response to an earlier probe.
    expect([...nodes.silent]).toEqual([3]);
  });
});

test("keeps the probe rate low in a healthy cluster of any size", () => {
  const all = (count: number) => startTracker(...Array.from({ length: count }, (_, index) => index + 1));
  expect(run(all(4), [0, 60_000], () => true).questions).toBeLessThanOrEqual(4 * 7);
  expect(run(all(1_000), [0, 60_000], () => true).questions).toBeLessThanOrEqual(2_000);
  const nodes = all(1_000);
  expect(nodes.takeDueProbes(0).length).toBe(32);
  expect(nodes.takeDueProbes(0)).toEqual([]);
  expect(nodes.wakeAt).toBe(undefined);
});

describe("backend filtering", () => {
  const network = asId<"network">("n-app");
  const backend = (task: string, address: string) => ({ taskId: asId<"task">(task), address, names: [task] });
  const common = { serviceId: asId<"service">("web"), mode: "ingress", protocol: "tcp" } as const;
  const onMesh = (...nodeIndexes: readonly number[]) =>
    nodeIndexes.map((nodeIndex) => ({
      taskId: asId<"task">(`t${nodeIndex}`),
      address: `10.200.${nodeIndex}.7`,
      port: 80,
    }));
  const peer = (nodeIndex: number) =>
    ({
      kind: "peer",
      nodeId: asId<"node">(`n${nodeIndex}`),
      slice: nodeIndex,
      dataPathAddress: `192.0.2.${nodeIndex}`,
    }) as const;
  const desired: DesiredDataPlane = {
    self: {
      ...{ kind: "self", nodeId: asId("n1"), hostname: "n1", slice: 1, dataPathAddress: "192.0.2.1" },
      ...{ meshPool: "10.200.0.0/16", dataPathPort: 4_789, wantedRole: "worker" },
    },
    peers: [peer(2), peer(3), peer(4)],
    tasks: [],
    ports: [
      { kind: "port", publishedPort: 8_080, ...common, backends: onMesh(1, 2, 3) },
      { kind: "port", publishedPort: 8_081, ...common, backends: onMesh(2) },
    ],
    networks: new Map([
      [
        network,
        {
          ...{ id: network, name: "app", vni: 4_097, mtu: 1_450 },
          remotes: [
            { address: "10.0.1.12", dataPathAddress: "192.0.2.2" },
            { address: "10.0.1.13", dataPathAddress: "192.0.2.3" },
          ],
          services: [
            {
              ...{ kind: "service", networkId: network, serviceId: asId("web"), names: ["web"] },
              backends: [backend("t1", "10.0.1.11"), backend("t2", "10.0.1.12"), backend("t3", "10.0.1.13")],
            },
          ],
        },
      ],
    ]),
  };
  const listBackends = ({ ports, networks }: DesiredDataPlane) => [
    ...ports.map((port) => port.backends.map(({ taskId }) => taskId).join()),
    networks
      .get(network)
      ?.services[0]?.backends.map(({ taskId }) => taskId)
      .join(),
  ];

  test("keeps all tasks as backends while all nodes respond", () => {
    expect(withoutUnresponsiveBackends(desired, new Set())).toBe(desired);
  });
  test("skips tasks on unresponsive nodes unless the service has no other tasks", () => {
    expect(listBackends(withoutUnresponsiveBackends(desired, new Set([2])))).toEqual(["t1,t3", "t2", "t1,t3"]);
    expect(listBackends(withoutUnresponsiveBackends(desired, new Set([2, 3])))).toEqual(["t1", "t2", "t1"]);
  });
  test("lists the proxy's backends that are on unresponsive nodes", () => {
    const routed = {
      ...desired,
      ports: [],
      networks: new Map(),
      proxyBackends: ["10.200.1.2", "10.200.2.2", "10.200.3.2"],
    };
    expect([...getBackendNodeIndexes(routed)]).toEqual([2, 3]);
    expect([...findUnresponsiveProxyBackends(routed, new Set([3]))]).toEqual(["10.200.3.2"]);
  });
  test("keeps the forwarding entries for tasks on unresponsive nodes", () => {
    const { networks } = withoutUnresponsiveBackends(desired, new Set([2]));
    expect(networks.get(network)?.remotes).toEqual(desired.networks.get(network)?.remotes);
  });
  test("probes only the nodes that run backend tasks", () => {
    expect([...getBackendNodeIndexes(desired)]).toEqual([2, 3]);
    expect([getProbeAddress("10.200.0.0/16", 3), getProbeAddress("10.200.0.0/16", 259)]).toEqual([
      "10.200.3.255",
      "10.201.3.255",
    ]);
  });
});

test("lists a removed proxy backend for one more minute", () => {
  const backends = new RecentProxyBackends();
  backends.update(["10.200.2.2", "10.200.3.2"], 0);
  expect([backends.update(["10.200.2.2"], 1_000), backends.update(["10.200.2.2"], 2_000)]).toEqual([
    ["10.200.3.2"],
    [],
  ]);
  expect([backends.expire(60_999), backends.addresses]).toEqual([false, ["10.200.2.2", "10.200.3.2"]]);
  expect([backends.expire(61_000), backends.addresses]).toEqual([true, ["10.200.2.2"]]);
});

test("detects a failed node within four seconds of a requested probe", () => {
  const nodes = new LivenessTracker();
  nodes.watch(new Set([2, 3]), 0);
  run(nodes, [0, 1_000], () => true);
  nodes.probeNow(new Set([3]), 1_000);
  expect(run(nodes, [1_000, 6_000], () => false).changes).toEqual(["5000: 3"]);
});
