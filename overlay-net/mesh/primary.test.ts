import { expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import { type AssignmentItem, getItemKey } from "../../model/task/assignment.ts";
import { computeDesiredState } from "../desired-state.ts";
import { buildZone, lookUpAddresses } from "../dns/zone.ts";
import { BackendFailover } from "./failover.ts";
import { silenceMs } from "./liveness.ts";
import { encodePrimaryReport, getTaskTag, parsePeerMessage } from "./peer-message.ts";

/** The view of node 1. Task N runs on node N. */
interface Situation {
  /** The leader's choice. */
  readonly assigned?: number;
  readonly passing?: readonly number[];
  /** The nodes whose reports have expired. */
  readonly mute?: readonly number[];
  /** For each node, the nodes that do not respond to its probes. */
  readonly silent?: Readonly<Record<number, readonly number[]>>;
  readonly silentMs?: number;
}

const [networkId, serviceId] = [asId<"network">("app"), asId<"service">("pg")];
const getTaskId = (index: number) => asId<"task">(`t${index}`);
const getNode = (slice: number) => ({ nodeId: asId<"node">(`n${slice}`), slice, dataPathAddress: `192.0.2.${slice}` });
const getTask = (index: number) => ({ taskId: getTaskId(index), address: `10.0.1.${index}`, names: [`pg-${index}`] });

function plan(situation: Situation, failover = new BackendFailover()) {
  const { assigned, passing = [], mute = [], silent = {}, silentMs = silenceMs.lost } = situation;
  const subnet = { subnet: "10.0.1.0/24", gateway: "10.0.1.254" };
  const items: readonly AssignmentItem[] = [
    { kind: "self", ...getNode(1), hostname: "n1", meshPool: "10.200.0.0/16", dataPathPort: 1, wantedRole: "worker" },
    ...[2, 3].map((index) => ({ kind: "peer", ...getNode(index) }) as const),
    { kind: "network", id: networkId, name: "app", vni: 4_097, ...subnet, internal: false, labels: {}, options: {} },
    ...[1, 2, 3].map((index) => ({ kind: "endpoint", networkId, ...getTask(index), ...getNode(index) }) as const),
    {
      ...{ kind: "service", networkId, serviceId, names: ["pg"], hasPrimary: true },
      backends: assigned === undefined ? [] : [getTask(assigned)],
      starting: [1, 2, 3].filter((index) => index !== assigned).map(getTask),
    },
    {
      ...{ kind: "task", id: getTaskId(1), serviceId, serviceName: "pg", slot: 1, serviceLabels: {}, ports: [] },
      ...{ desiredState: "running", gatewayAddress: "10.200.1.7", ...(passing.includes(1) && { isPrimary: true }) },
      spec: { ContainerSpec: { Image: "busybox" }, ForceUpdate: 0, Runtime: "container" },
      attachments: [{ networkId, address: "10.0.1.1/24", aliases: [] }],
    },
  ];
  const assignments = new Map(items.map((item) => [getItemKey(item), item]));
  const getReport = (index: number) => ({
    primaries: passing.includes(index) ? [getTaskTag(getTaskId(index))] : [],
    silentNodes: silent[index] ?? [],
  });
  const peers = {
    silent: new Map(silent[1]?.map((index) => [index, silentMs])),
    announcements: new Map(),
    reports: new Map([2, 3].filter((index) => !mute.includes(index)).map((index) => [index, getReport(index)])),
  };
  const state = assertPresent(computeDesiredState(assignments, 1_500), "the desired state");
  const { desired } = failover.plan(state, assignments, peers, 0);
  const network = desired.networks.get(networkId);
  return {
    resolve: (name: string) => lookUpAddresses(buildZone(desired), "10.200.1.7", name),
    secondaries: desired.secondaries?.map(({ address }) => address),
    tunnels: network?.remotes.map(({ dataPathAddress }) => dataPathAddress.at(-1)).join(),
    isTransit: network?.isTransit === true,
  };
}

test.each<[string, Situation, number | undefined]>([
  ["the leader's choice among several passing tasks", { assigned: 2, passing: [1, 2, 3] }, 2],
  ["no task if the leader's choice has stopped passing", { assigned: 2 }, undefined],
  ["the only passing task without a leader", { assigned: 2, passing: [3] }, 3],
  ["no task if several pass without a leader", { assigned: 2, passing: [1, 3] }, undefined],
  ["the leader's choice if its skeind has stopped", { assigned: 2, mute: [2] }, 2],
  ["the successor of a primary on a frozen node", { assigned: 2, mute: [2], passing: [1] }, 1],
  ["the successor of a primary on a dead node", { assigned: 2, passing: [2, 3], silent: { 1: [2], 3: [2] } }, 3],
  ["the leader's choice behind a cut link", { assigned: 2, passing: [2, 3], silent: { 1: [2] } }, 2],
])("selects %s", (_, situation, primary) => {
  const { resolve, secondaries } = plan(situation);
  expect(resolve("pg")).toEqual(primary === undefined ? [] : [`10.0.1.${primary}`]);
  expect(secondaries?.toSorted()).toEqual([1, 2, 3].flatMap((index) => (index === primary ? [] : `10.0.1.${index}`)));
  expect(["pg-1", "pg-2", "pg-3"].flatMap(resolve)).toEqual(["10.0.1.1", "10.0.1.2", "10.0.1.3"]);
});

test("keeps the primary that it has selected without a leader when a second task passes", () => {
  const failover = new BackendFailover();
  plan({ passing: [3] }, failover);
  expect(plan({ passing: [1, 3] }, failover).resolve("pg")).toEqual(["10.0.1.3"]);
});

test.each<[string, Situation, string]>([
  ["takes a detour around a cut link", { silent: { 1: [2] } }, "3,3"],
  ["waits until the third node has had time to report", { silent: { 1: [2] }, silentMs: 2_000 }, "2,3"],
  ["takes no detour to a dead node", { silent: { 1: [2], 3: [2] } }, "2,3"],
  ["takes no detour while it is isolated", { silent: { 1: [2, 3] } }, "2,3"],
  ["takes no detour through a node that sends no reports", { silent: { 1: [2] }, mute: [3] }, "2,3"],
])("%s", (_, situation, tunnels) => {
  expect(plan({ assigned: 2, ...situation })).toMatchObject({ tunnels, isTransit: false });
});

test("forwards frames only while two other nodes cannot reach each other", () => {
  expect([plan({}), plan({ silent: { 2: [3] } })].map(({ isTransit }) => isTransit)).toEqual([false, true]);
});

test.each([
  { primaries: [], silentNodes: [] },
  { primaries: ["ab12", "cd34"], silentNodes: [3, 1_000] },
])("transmits the report %j", (report) => {
  const addresses = { from: Uint8Array.of(0, 0, 2, 255), to: Uint8Array.of(0, 0, 1, 255) };
  expect(parsePeerMessage(encodePrimaryReport(addresses, report), 0)).toEqual({ nodeIndex: 2, report });
});
