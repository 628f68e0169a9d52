import { expect, test } from "vitest";
import { asId } from "../model/shared/id.ts";
import { countUnmetPreferences, getReservedFraction } from "./affinity.ts";
import { Host } from "./host.ts";
import { sampleNode, sampleSpec, sampleTask } from "./test/sample.ts";

test("uses the larger of the CPU and memory fractions as a node's reserved share", () => {
  const host = new Host(sampleNode("w1", {}, { nanoCpus: 4e9, memoryBytes: 8e9 }));
  expect(getReservedFraction(host)).toBe(0);
  const reserve = (NanoCPUs: number, MemoryBytes: number) =>
    sampleTask("t", { node: "w1", spec: sampleSpec({ Resources: { Reservations: { NanoCPUs, MemoryBytes } } }) });
  host.load.add(reserve(1e9, 1e9));
  expect(getReservedFraction(host)).toBe(1 / 4);
  host.load.add(reserve(0, 3e9));
  expect(getReservedFraction(host)).toBe(1 / 2);
});

test("treats a node as fully reserved if it reports no resources and one of its tasks has a reservation", () => {
  const host = new Host(sampleNode("w1", {}, { nanoCpus: 0, memoryBytes: 0 }));
  const spec = sampleSpec({ Resources: { Reservations: { NanoCPUs: 1e9 } } });
  host.load.add(sampleTask("t", { node: "w1", spec }));
  expect(getReservedFraction(host)).toBeGreaterThanOrEqual(1);
});

test("counts the affinity preferences that a node does not satisfy", () => {
  const onW1 = { placedOn: (node: string) => Number(node === "w1") };
  const prefers = [
    { neighbour: onW1, isTogether: true },
    { neighbour: onW1, isTogether: false },
    { neighbour: { placedOn: () => 0 }, isTogether: true },
  ];
  const neighbours = { together: [], apart: [], isApartFromItself: false, byReserved: false, prefers };
  expect([asId<"node">("w1"), asId<"node">("w2")].map((node) => countUnmetPreferences(neighbours, node))).toEqual([
    2, 2,
  ]);
  expect(countUnmetPreferences({ ...neighbours, prefers: prefers.slice(0, 1) }, asId("w1"))).toBe(0);
});
