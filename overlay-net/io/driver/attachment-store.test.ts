import { mkdtempSync, readFileSync, rmSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { SelfItem } from "../../../model/task/assignment.ts";
import { AttachmentStore, type NetworkRecord } from "./attachment-store.ts";

const self: SelfItem = {
  kind: "self",
  nodeId: asId("n1"),
  hostname: "n1",
  slice: 1,
  dataPathAddress: "192.0.2.1",
  meshPool: "10.200.0.0/16",
  dataPathPort: 4_789,
  wantedRole: "worker",
};
const app: NetworkRecord = { kind: "overlay", gateway: "10.0.1.1/24", network: asId("n-app"), vni: 4_097 };
const endpoint = { network: "engine-app", address: "10.0.1.10" };

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "skein-attachments-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

test("keeps network records after a power loss even if endpoint records are lost", async () => {
  const store = new AttachmentStore(directory);
  await store.setSelf(self);
  await store.setNetwork("engine-app", app);
  store.setEndpoint("e1", endpoint);
  expect(new AttachmentStore(directory).getEndpointWithNetwork("e1")).toEqual({ endpoint: endpoint, network: app });
  // Simulates a power loss, which can damage a file that was renamed but not synced.
  truncateSync(join(directory, "attachments.json"));
  const after = new AttachmentStore(directory);
  expect([after.self, after.network("engine-app"), after.endpoints.size]).toEqual([self, app, 0]);
});

test("uses a file format that is compatible with older Skein versions", async () => {
  const file = join(directory, "attachments.json");
  const store = new AttachmentStore(directory);
  await store.setSelf(self);
  await store.setNetwork("engine-app", app);
  store.setEndpoint("e1", endpoint);
  const content = { self, networks: { "engine-app": app }, endpoints: { e1: endpoint } };
  expect(JSON.parse(readFileSync(file, "utf8"))).toEqual(content);
  const other: NetworkRecord = { ...app, vni: 4_098 };
  const later = { self: { ...self, slice: 2 }, networks: { "engine-other": other }, endpoints: { e2: endpoint } };
  writeFileSync(file, JSON.stringify(later));
  const after = new AttachmentStore(directory);
  expect([after.self, after.network("engine-other"), [...after.endpoints.keys()]]).toEqual([later.self, other, ["e2"]]);
});

test("completes a record without a gateway from the assignments", () => {
  const old = { kind: "overlay", network: "n1", vni: 4_098 };
  writeFileSync(join(directory, "attachments.json"), JSON.stringify({ networks: { "engine-old": old } }));
  const store = new AttachmentStore(directory);
  expect(store.network("engine-old")).toEqual({ ...old, gateway: "" });
  store.migrate(new Map([["network/n1", { kind: "network", subnet: "10.0.9.0/24", gateway: "10.0.9.1" }]]));
  expect(store.network("engine-old")).toEqual({ ...old, gateway: "10.0.9.1/24" });
});

test("does not rewrite the file when an endpoint is removed", async () => {
  const file = join(directory, "attachments.json");
  const written = (): unknown => JSON.parse(readFileSync(file, "utf8")).endpoints;
  const store = new AttachmentStore(directory);
  store.setEndpoint("e1", { ...endpoint, sandbox: "/run/docker/netns/1" });
  const before = written();
  store.leaveSandbox("e1");
  expect(store.endpoint("e1")).toEqual(endpoint);
  store.dropEndpoint("e1");
  expect([store.endpoints.size, written()]).toEqual([0, before]);
  store.close();
  expect(written()).toEqual({});
});

test("does not store the swarm's encryption secret", async () => {
  const encryption = { covers: "mesh", port: 4_790, generation: 0, secret: "open sesame" } as const;
  await new AttachmentStore(directory).setSelf({ ...self, encryption });
  expect(new AttachmentStore(directory).self?.encryption?.covers).toBe("mesh");
  for (const name of ["attachments.json", "networks.json"])
    expect(readFileSync(join(directory, name), "utf8")).not.toContain("sesame");
});

test("accepts an endpoint on a full disk, and writes it when there is space again", () => {
  const store = new AttachmentStore(directory);
  const temporaryFile = join(directory, "attachments.json.new");
  symlinkSync("/dev/full", temporaryFile);
  store.setEndpoint("e1", endpoint);
  expect(store.endpoint("e1")).toEqual(endpoint);
  rmSync(temporaryFile);
  store.close();
  expect(new AttachmentStore(directory).endpoint("e1")).toEqual(endpoint);
});
