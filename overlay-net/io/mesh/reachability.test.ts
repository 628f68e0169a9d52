import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { PeerItem, SelfItem } from "../../../model/task/assignment.ts";
import { MeshReachabilityMonitor } from "./reachability.ts";

const self = { slice: 1 } as SelfItem; // An incomplete object is enough, because the monitor only passes it to the probe.
const worker = (slice: number): PeerItem => ({ kind: "peer", nodeId: asId(`n${slice}`), slice, dataPathAddress: "" });
const manager: PeerItem = { ...worker(2), isManager: true };

function start(peers: readonly PeerItem[]) {
  const world = { now: 0, responding: new Set<number>(), probes: 0, reported: [] as string[] };
  const probe = async (_: SelfItem, { slice }: PeerItem): Promise<boolean> => {
    world.probes += 1;
    return world.responding.has(slice);
  };
  const monitor = new MeshReachabilityMonitor({ probe, now: () => world.now, log: () => {} });
  monitor.onChange((reach) => world.reported.push(reach));
  const runSeconds = async (seconds: number): Promise<void> => {
    for (const end = world.now + seconds * 1_000; world.now < end; world.now += 1_000)
      await monitor.check({ self, peers });
  };
  return { world, runSeconds };
}

test("reports a data plane outage only after five failed probe rounds", async () => {
  const { world, runSeconds } = start([manager, worker(3)]);
  world.responding.add(2);
  await runSeconds(20);
  expect(world).toMatchObject({ reported: ["managers"], probes: 1 });
  world.responding.clear();
  await runSeconds(4);
  expect(world.reported).toEqual(["managers"]);
  await runSeconds(1);
  world.responding.add(2);
  await runSeconds(1);
  expect(world.reported).toEqual(["managers", "none", "managers"]);
});

test("reports that workers are reachable when only a worker responds", async () => {
  const { world, runSeconds } = start([manager, ...Array.from({ length: 40 }, (_, at) => worker(3 + at))]);
  world.responding.add(42);
  await runSeconds(10);
  expect(world.reported).toEqual(["workers"]);
});

test("never reports the cluster's only manager as unreachable", async () => {
  const { world, runSeconds } = start([worker(3)]);
  await runSeconds(30);
  expect(world.reported).toEqual(["managers"]);
});
