import { expect, test } from "vitest";
import type { ContainerSpec } from "../../../model/service/spec.ts";
import { sampleTask, taskWith } from "../../test/sample.ts";
import { findDiscardedLimit, findUnsupportedField } from "./api-requirements.ts";

const getReason = (container: Partial<ContainerSpec>, minor: number): string | undefined =>
  findUnsupportedField(taskWith("t1", container).spec, minor);

test.each<[Partial<ContainerSpec>, RegExp]>([
  [{ Isolation: "hyperv" }, /^Isolation "hyperv" requires a Windows node$/],
  [{ Privileges: { CredentialSpec: { File: "f" } } }, /^Privileges.CredentialSpec requires a Windows node$/],
  [{ Mounts: [{ Type: "cluster", Source: "v", Target: "/v" }] }, /^mounts of type cluster are not supported$/],
])("rejects an unsupported setting on every engine version (%j)", (spec, reason) => {
  expect(getReason(spec, 41)).toMatch(reason);
  expect(getReason(spec, 47)).toMatch(reason);
});

test.each<[string, number, Partial<ContainerSpec>]>([
  ["Healthcheck.StartInterval", 44, { Healthcheck: { StartInterval: 5 } }],
  [
    "Mounts.VolumeOptions.Subpath",
    45,
    { Mounts: [{ Type: "volume", Source: "v", Target: "/v", VolumeOptions: { Subpath: "p" } }] },
  ],
  [
    "Mounts.BindOptions.CreateMountpoint",
    42,
    { Mounts: [{ Type: "bind", Source: "/v", Target: "/v", BindOptions: { CreateMountpoint: true } }] },
  ],
  [
    "Mounts.BindOptions.ReadOnlyForceRecursive",
    44,
    { Mounts: [{ Type: "bind", Source: "/v", Target: "/v", BindOptions: { ReadOnlyForceRecursive: true } }] },
  ],
])("requires a minimum engine API version for a newer field (%s: 1.%i)", (field, minor, spec) => {
  expect(getReason(spec, minor)).toBeUndefined();
  const reason = getReason(spec, minor - 1);
  expect(reason).toContain(`${field} needs engine API 1.${minor} (Docker Engine `);
  expect(reason).toContain(`this node's engine supports 1.${minor - 1}`);
});

test("supports an ordinary spec", () => {
  expect(getReason({ Isolation: "default", Mounts: [{ Type: "tmpfs", Target: "/t" }] }, 41)).toBeUndefined();
});

const warnings = [
  "Your kernel does not support swap limit capabilities or the cgroup is not mounted. Memory limited without swap.",
  "Your kernel does not support memory swappiness capabilities or the cgroup is not mounted. Memory swappiness discarded.",
  "Your kernel does not support CPU CFS scheduler. CPU period/quota discarded.",
];

test.each([
  [{ SwapBytes: 5 }, /^Resources.SwapBytes cannot be enforced: Your kernel .* without swap.$/],
  [{ Limits: { NanoCPUs: 5e8 } }, /^Resources.Limits.NanoCPUs cannot be enforced: Your kernel .* discarded.$/],
])("reports an error when the engine discards a resource limit (%j)", (Resources, reason) => {
  const { spec } = sampleTask("t1");
  expect(findDiscardedLimit({ ...spec, Resources }, warnings)).toMatch(reason);
  expect(findDiscardedLimit({ ...spec, Resources }, [])).toBeUndefined();
});

test("accepts a task when the engine ignores its swappiness setting", () => {
  const { spec } = sampleTask("t1");
  expect(findDiscardedLimit({ ...spec, Resources: { MemorySwappiness: 5 } }, warnings)).toBeUndefined();
});

test("ignores warnings about limits that the spec does not set", () => {
  const { spec } = sampleTask("t1");
  expect(findDiscardedLimit({ ...spec, Resources: { MemorySwappiness: -1 } }, warnings)).toBeUndefined();
});
