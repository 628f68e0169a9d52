import { expect, test } from "vitest";
import type { Labels } from "../cluster/meta.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { getServiceSettings } from "./settings.ts";

function makeSpec(labels: Labels): ServiceSpec {
  return {
    Name: "web",
    Labels: labels,
    TaskTemplate: { ContainerSpec: { Image: "web" }, ForceUpdate: 0, Runtime: "container" },
    Mode: { Replicated: { Replicas: 4 } },
  };
}

test("parses labels into settings and uses defaults for missing labels", () => {
  const labels = { "skein.on-lost": "replace", "skein.lost-after": "30s", "skein.min-available": "50%" };
  const { onLost, minAvailable, isSticky } = getServiceSettings(makeSpec(labels));
  expect({ onLost, minAvailable, isSticky }).toEqual({
    onLost: { kind: "replace", afterMs: 30_000 },
    minAvailable: 2,
    isSticky: false,
  });
  expect(getServiceSettings(makeSpec({})).onLost).toEqual({ kind: "replace", afterMs: 0 });
});

test("parses each label lazily and only once per spec", () => {
  const read: string[] = [];
  const labels = new Proxy<Labels>({}, { get: (_, name) => void read.push(String(name)) });
  const spec = makeSpec(labels);
  getServiceSettings(spec);
  expect(read).toEqual([]);
  for (let time = 0; time < 3; time += 1) expect(getServiceSettings(spec).onLost.kind).toBe("replace");
  expect(read).toEqual(["skein.on-lost", "skein.lost-after"]);
});

test("throws when an invalid setting is read, but still returns the other settings", () => {
  const settings = getServiceSettings(makeSpec({ "skein.affinity": "near db" }));
  for (let time = 0; time < 2; time += 1) expect(() => settings.affinity).toThrow("label skein.affinity");
  expect(settings.isStopped).toBe(false);
});
