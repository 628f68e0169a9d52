import { describe, expect, test } from "vitest";
import type { ServiceSpec } from "../service/spec.ts";
import { getMinAvailable, minAvailableLabel, requiresAllReplicas } from "./min-available.ts";
import { parseLabel } from "./table/read.ts";
import { getUpdateOrder, startsReplacementFirst, validateMinAvailable } from "./update-order.ts";

type Part = Partial<Omit<ServiceSpec, "Labels">> & { readonly label?: string; readonly onLost?: string };

const volume = { Type: "volume", Source: "data", Target: "/data" } as const;
const stateful = { ContainerSpec: { Image: "x", Mounts: [volume] }, ForceUpdate: 0, Runtime: "container" } as const;

function makeSpec({ label, onLost, ...part }: Part): ServiceSpec {
  return {
    Name: "web",
    Labels: {
      ...(label === undefined ? {} : { "skein.min-available": label }),
      ...(onLost === undefined ? {} : { "skein.on-lost": onLost }),
    },
    TaskTemplate: { ContainerSpec: { Image: "x" }, ForceUpdate: 0, Runtime: "container" },
    Mode: { Replicated: { Replicas: 5 } },
    ...part,
  };
}

test.each(["0", "2", "100", "0%", "50%", "100%"])("accepts the valid minimum task count %s", (text) => {
  expect(parseLabel({ [minAvailableLabel]: text }, minAvailableLabel)).toBeDefined();
});

test.each(["", "half", "-1", "+1", "1.5", "50 %", "%", "101%", "1e3", "0x2", "9999999999"])(
  "rejects the invalid minimum task count %s",
  (text) => {
    expect(() => parseLabel({ [minAvailableLabel]: text }, minAvailableLabel)).toThrow("is not a number of tasks");
  },
);

test.each<[string | undefined, number, number]>([
  [undefined, 5, 0],
  ["0", 5, 0],
  ["2", 5, 2],
  ["7", 5, 5],
  ["50%", 5, 3],
  ["50%", 4, 2],
  ["1%", 5, 1],
  ["14%", 50, 7],
  ["100%", 5, 5],
  ["3", 0, 0],
])("computes the required number of running tasks (label %s, %i replicas, %i required)", (label, Replicas, needed) => {
  const spec = makeSpec({ ...(label === undefined ? {} : { label }), Mode: { Replicated: { Replicas } } });
  expect(getMinAvailable(spec)).toBe(needed);
  expect(requiresAllReplicas(spec)).toBe(Replicas > 0 && needed === Replicas);
});

describe("update order (stop-first or start-first)", () => {
  test.each<[string, Part, boolean, boolean]>([
    ["uses stop-first by default, like Docker", {}, false, false],
    ["start-first", { UpdateConfig: { Order: "start-first" } }, true, true],
    ["uses stop-first when min-available is below the replica count", { label: "4" }, false, false],
    ["uses start-first when min-available requires all replicas", { label: "5" }, true, true],
    ["fenced", { UpdateConfig: { Order: "start-first" }, onLost: "fence" }, false, false],
    [
      "uses start-first for updates but not for moves when tasks have volume data",
      { UpdateConfig: { Order: "start-first" }, TaskTemplate: stateful },
      true,
      false,
    ],
    [
      "uses stop-first when tasks have volume data, even if all replicas are required",
      { label: "100%", TaskTemplate: stateful },
      false,
      false,
    ],
    ["global", { UpdateConfig: { Order: "start-first" }, Mode: { Global: {} } }, true, false],
  ])("%s", (_, part, updates, moves) => {
    const spec = makeSpec(part);
    expect(getUpdateOrder(spec, spec.UpdateConfig)).toBe(updates ? "start-first" : "stop-first");
    expect(startsReplacementFirst(spec)).toBe(moves);
  });
});

describe("rejects settings that can never be satisfied", () => {
  test.each<[string, Part, string]>([
    [
      "global",
      { label: "1", Mode: { Global: {} } },
      "label skein.min-available: only supported for replicated services",
    ],
    [
      "a job",
      { label: "1", Mode: { ReplicatedJob: {} } },
      "label skein.min-available: only supported for replicated services",
    ],
    [
      "all replicas combined with fencing",
      { label: "100%", onLost: "fence" },
      "label skein.min-available: 100% requires all replicas to keep running, but label skein.on-lost=fence does not allow",
    ],
    [
      "all replicas combined with volume data and stop-first",
      { label: "5", TaskTemplate: stateful },
      "label skein.min-available: 5 requires all replicas to keep running, but a replica with volume data",
    ],
  ])("%s", (_, part, text) => {
    expect(() => validateMinAvailable(makeSpec(part))).toThrow(text);
  });

  test.each<[string, Part]>([
    ["a service without the label", { onLost: "fence" }],
    ["fencing with fewer than all replicas", { label: "80%", onLost: "fence" }],
    ["a service with zero replicas", { label: "1", onLost: "fence", Mode: { Replicated: { Replicas: 0 } } }],
    ["volume data with start-first", { label: "5", TaskTemplate: stateful, UpdateConfig: { Order: "start-first" } }],
  ])("accepts %s", (_, part) => {
    expect(() => validateMinAvailable(makeSpec(part))).not.toThrow();
  });
});
