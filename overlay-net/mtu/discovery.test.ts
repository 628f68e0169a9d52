import fc from "fast-check";
import { expect, test } from "vitest";
import { getClusterMtu, searchPathMtu, selectProbePeers } from "./discovery.ts";

function runSearch(arrives: (size: number) => boolean, maxMtu: number, before?: number) {
  const search = searchPathMtu(maxMtu, before);
  let [burst, packets] = [search.next(), 0];
  for (; burst.done !== true; burst = search.next(burst.value.filter(arrives))) packets += burst.value.length;
  return { mtu: burst.value, packets };
}

test("finds the exact path MTU regardless of the previous value", () => {
  const size = fc.integer({ min: 1_280, max: 9_000 });
  fc.assert(
    fc.property(
      size,
      size,
      size,
      (path, maxMtu, before) =>
        runSearch((candidate) => candidate <= path, maxMtu, before).mtu === Math.min(path, maxMtu),
    ),
  );
});

test("confirms an unchanged path MTU with at most three packets", () => {
  expect(runSearch(() => true, 1_500)).toEqual({ mtu: 1_500, packets: 1 });
  expect(runSearch((size) => size <= 1_420, 1_500, 1_420)).toEqual({ mtu: 1_420, packets: 3 });
});

test("does not mistake an unresponsive peer or 33% packet loss for a low MTU", () => {
  expect(runSearch(() => false, 1_500).mtu).toBeUndefined();
  const randoms = fc.sample(fc.noBias(fc.nat(2)), { seed: 1, numRuns: 20_000 });
  const results = Array.from({ length: 1_000 }, () => runSearch(() => randoms.pop() !== 0, 1_500).mtu);
  expect(new Set(results)).toEqual(new Set([1_500]));
});

test("uses the cluster's smallest path MTU on every node", () => {
  expect(getClusterMtu(9_000, [{ pathMtu: 1_500 }, { pathMtu: 1_420 }])).toBe(1_420);
  expect(getClusterMtu(1_400, [{ pathMtu: 1_500 }, { pathMtu: Number.NaN }])).toBe(1_400);
  expect(getClusterMtu(1_500, [{ pathMtu: 1 }])).toBe(576);
  expect(getClusterMtu(1_500, [{ pathMtu: 1_420 }, {}])).toBe(1_420);
});

test.each([
  [17, 16],
  [300, 16],
])("probes every node, although each node probes only some peers (%i nodes, %i peers per node)", (length, count) => {
  const nodes = Array.from({ length }, (_, at) => ({ slice: at + 1 }));
  const probed = nodes.flatMap(({ slice }) => selectProbePeers(slice, nodes));
  expect([probed.length, new Set(probed).size]).toEqual([length * count, length]);
});
