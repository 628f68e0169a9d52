import assert from "node:assert/strict";
import { test } from "vitest";
import { formatHostsFile, getLabPaths, planHosts } from "./plan.ts";

test("plans managers, workers and a client, each with its own address", () => {
  const hosts = planHosts("lab", { managers: 3, workers: 2 });
  assert.deepEqual(
    hosts.map((host) => `${host.name} ${host.role} ${host.address}`),
    [
      "m1 manager 10.99.0.11",
      "m2 manager 10.99.0.12",
      "m3 manager 10.99.0.13",
      "w1 worker 10.99.0.101",
      "w2 worker 10.99.0.102",
      "client client 10.99.0.250",
    ],
  );
});

test("assigns unique addresses in the largest possible lab", () => {
  const hosts = planHosts("lab", { managers: 50, workers: 100 });
  assert.equal(new Set(hosts.map((host) => host.address)).size, 151);
  assert.equal(new Set(hosts.map((host) => host.hardwareAddress)).size, 151);
});

test("socket paths fit the kernel's 107-byte limit even with the longest names", () => {
  const hosts = planHosts("a".repeat(16), { managers: 0, workers: 100 });
  assert.ok(hosts.every((host) => host.engineSocket.length <= 107));
});

test("two labs share no paths or namespaces", () => {
  const [left] = planHosts("left", { managers: 1, workers: 0 });
  const [right] = planHosts("right", { managers: 1, workers: 0 });
  assert.notEqual(left?.netns, right?.netns);
  assert.notEqual(left?.runDirectory, right?.runDirectory);
  assert.notEqual(left?.stateDirectory, right?.stateDirectory);
});

test.each(["", "a-b", "A", "../x", "1a", "a".repeat(17)])("rejects the lab name %j", (name) => {
  assert.throws(() => getLabPaths(name), /lab name/);
});

test.each([-1, 51, 1.5, Number.NaN])("rejects a lab with %d managers", (managers) => {
  assert.throws(() => planHosts("lab", { managers, workers: 0 }), /managers/);
});

test("the hosts file lists the hostname of every lab host", () => {
  const text = formatHostsFile(planHosts("lab", { managers: 1, workers: 0 }));
  assert.match(text, /^10\.99\.0\.11 m1$/m);
  assert.match(text, /^fd99::250 client-ipv6$/m);
});

test("all hosts use the engine configured for the lab", () => {
  const engines = planHosts("lab", { managers: 1, workers: 1, engine: "/opt/engine" }).map(
    (host) => host.engineDirectory,
  );
  assert.deepEqual(engines, ["/opt/engine", "/opt/engine", "/opt/engine"]);
});
