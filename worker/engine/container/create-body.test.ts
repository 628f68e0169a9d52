import { expect, test } from "vitest";
import type { ContainerSpec, TaskSpec } from "../../../model/service/spec.ts";
import type { ContainerPlan } from "../plan.ts";
import { allFields, fieldCases, kernelCases, unstartedCases, workerFields } from "../test/container-fields.ts";
import { createBody } from "./create-body.ts";

const network = {
  name: "blue",
  driver: "skein",
  ipamDriver: "skein",
  options: {},
  labels: {},
  subnet: "10.0.1.0/24",
  gateway: "10.0.1.1",
  internal: false,
};

function createPlan(container: Partial<ContainerSpec>, task: Partial<TaskSpec> = {}): ContainerPlan {
  return {
    name: "web.1.t1",
    labels: { a: "b" },
    spec: { ContainerSpec: { Image: "busybox:latest", ...container }, ForceUpdate: 0, Runtime: "container", ...task },
    networking: { attachments: [], dns: [] },
    files: [],
  };
}

test("builds a minimal create request", () => {
  expect(createBody(createPlan({}))).toEqual({
    Image: "busybox:latest",
    Labels: { a: "b" },
    HostConfig: { NetworkMode: "none", RestartPolicy: { Name: "no" } },
  });
});

test.each([...fieldCases, ...kernelCases, ...unstartedCases])("$what", ({ container = {}, task = {}, body }) => {
  expect(createBody(createPlan(container, task))).toMatchObject(body);
});

test("has a test case for every container spec field", () => {
  const named = new Set(fieldCases.flatMap(({ container = {} }) => Object.keys(container)));
  const missing = Object.keys(allFields).filter((name) => !named.has(name));
  expect(missing.sort()).toEqual([...workerFields, "Image"].sort());
});

test.each([
  ["below the engine's minimum", 1_000_000, undefined],
  ["above the memory limit", 32_000_000, 16_000_000],
])("does not pass a memory reservation to the engine when it is %s", (_, reserved, limit) => {
  const Limits = limit === undefined ? {} : { MemoryBytes: limit };
  const plan = createPlan({}, { Resources: { Limits, Reservations: { MemoryBytes: reserved } } });
  expect(createBody(plan)["HostConfig"]).not.toHaveProperty("MemoryReservation");
});

test.each([
  ["above the engine's maximum are capped", 2 ** 62, { CpuQuota: 1e11, PidsLimit: 4_194_304 }],
  ["of 64 CPUs are accepted on a smaller host", 64e9, { CpuQuota: 6_400_000, PidsLimit: 4_194_304 }],
  ["of 0.01 CPUs are accepted", 1e7, { CpuQuota: 1_000, PidsLimit: 4_194_304 }],
])("passes CPU and PID limits within the engine's range (limits %s)", (_, NanoCPUs, body) => {
  const plan = createPlan({}, { Resources: { Limits: { NanoCPUs, Pids: 2 ** 40 } } });
  expect(createBody(plan)["HostConfig"]).toMatchObject({ CpuPeriod: 100_000, ...body });
});

test("omits the PID limit when it is unlimited", () => {
  const plan = createPlan({}, { Resources: { Limits: { Pids: -1 } } });
  expect(createBody(plan)["HostConfig"]).not.toHaveProperty("PidsLimit");
});

test("sets the container's first network and DNS servers", () => {
  const plan = {
    ...createPlan({ DNSConfig: { Nameservers: ["9.9.9.9"] } }),
    networking: {
      attachments: [
        { network, address: "10.0.1.5", driverOptions: { a: "b" } },
        { network: { ...network, name: "gateway" }, address: "10.200.1.5" },
      ],
      dns: ["10.200.1.1"],
    },
  };
  expect(createBody(plan)).toMatchObject({
    HostConfig: { NetworkMode: "blue", Dns: ["10.200.1.1", "9.9.9.9"] },
    NetworkingConfig: {
      EndpointsConfig: { blue: { IPAMConfig: { IPv4Address: "10.0.1.5" }, DriverOpts: { a: "b" } } },
    },
  });
});

test("lets the engine assign addresses on networks that the engine manages", () => {
  const host = { ...network, name: "host", driver: "host", subnet: "" };
  const plan = { ...createPlan({}), networking: { attachments: [{ network: host, address: "" }], dns: [] } };
  expect(createBody(plan)).toMatchObject({
    HostConfig: { NetworkMode: "host" },
    NetworkingConfig: { EndpointsConfig: { host: {} } },
  });
});

test("mounts secrets and configs as read-only binds", () => {
  const plan = { ...createPlan({}), files: [{ source: "/run/s/1", target: "/run/secrets/key" }] };
  expect(createBody(plan)["HostConfig"]).toMatchObject({
    Mounts: [{ Type: "bind", Source: "/run/s/1", Target: "/run/secrets/key", ReadOnly: true }],
  });
});

test("passes on the mount options that only newer engines support", () => {
  const bind = { CreateMountpoint: true, ReadOnlyNonRecursive: true, ReadOnlyForceRecursive: true };
  const mounts = [
    { Type: "bind", Source: "/a", Target: "/b", BindOptions: bind } as const,
    { Type: "volume", Source: "v", Target: "/v", VolumeOptions: { Subpath: "p" } } as const,
  ];
  expect(createBody(createPlan({ Mounts: mounts }))["HostConfig"]).toMatchObject({ Mounts: mounts });
});

test("omits a swappiness of -1, which selects the host's default", () => {
  const body = createBody(createPlan({}, { Resources: { MemorySwappiness: -1 } }));
  expect(body["HostConfig"]).not.toHaveProperty("MemorySwappiness");
});
