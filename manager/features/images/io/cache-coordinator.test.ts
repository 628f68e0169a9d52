import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { parseServiceSpec } from "../../../../model/parse/service-spec.ts";
import { type CacheResponse, type CacheStep, imageCacheTimeouts } from "../../../../model/registry/cache.ts";
import { asId } from "../../../../model/shared/id.ts";
import { TestRegistry } from "../../../../test/cluster/harness/registry.ts";
import { joinCommand, nodeStatus, TestLeader } from "../../../plan/scenario/leader.ts";
import { findGarbage } from "../garbage.ts";
import { ImageCacheCoordinator } from "./cache-coordinator.ts";

const { signal } = new AbortController();
const registry = new TestRegistry();
const [amd, arm] = [registry.push(["amd"]), registry.push(["arm"], "arm64")];
const index = registry.add({ schemaVersion: 2, manifests: [amd, arm] });
const encode = (...documents: readonly { readonly digest: string }[]): readonly string[] =>
  documents.map(({ digest }) => registry.contents.get(digest)?.toString("base64") ?? "");
let leader: TestLeader;
let coordinator: ImageCacheCoordinator;

beforeEach(() => {
  vi.useFakeTimers();
  leader = new TestLeader();
  addNode("w1");
  const TaskTemplate = { ContainerSpec: { Image: `registry.example/app@${index.digest}` } };
  leader.mustRun({
    kind: "createService",
    spec: parseServiceSpec({ Name: "web", Mode: { Global: {} }, TaskTemplate }),
  });
  changeLeader();
});
afterEach(() => void vi.useRealTimers());

function changeLeader(): void {
  coordinator = new ImageCacheCoordinator({
    view: () => leader.state,
    clock: { monotonic: () => Date.now() },
    submit: async (command) => leader.mustRun(command),
  });
}

function addNode(name: string, architecture = "x86_64"): void {
  const command = joinCommand(name, "worker");
  const description = { ...assertPresent(command.description, "a description"), architecture };
  leader.mustRun({ ...command, description });
  leader.observe(nodeStatus(asId(name), "ready"));
}

/**
 * Sends a cache request from `node` for the task that runs on `owner`. Then advances the clock until the leader's long
 * poll ends.
 */
async function send(node: string, step: CacheStep | object, owner = node): Promise<CacheResponse> {
  const taskId = leader.state.tasksOfNode(asId(owner))[0]?.id;
  const response = coordinator.handle(asId(node), Buffer.from(JSON.stringify({ taskId, ...step })), signal);
  const [result] = await Promise.all([response, vi.runAllTimersAsync()]);
  return result;
}

const claim = async (node: string): Promise<string> => (await send(node, { step: "claim" })).action;

async function download(node: string, manifests: readonly string[]): Promise<CacheResponse> {
  const plan = await send(node, { step: "plan", manifests });
  const blobs = plan.action === "getBlobs" ? plan.blobs : [];
  const downloaded = [index, amd, arm, ...blobs].map(({ digest }) => digest);
  return await send(node, { step: "finish", manifests, downloaded });
}

test("lets Docker Engine pull the image when the cluster has only one node", async () => {
  leader.mustRun({ kind: "removeNode", id: asId("w1"), force: true });
  expect(await claim("m1")).toBe("useEngine");
});

test("ignores a request for another node's task", async () => {
  addNode("w2");
  expect(await send("w2", { step: "claim" }, "w1")).toEqual({ action: "useEngine" });
});

test("gives the download lease to another task when the lease expires", async () => {
  addNode("w2");
  expect([await claim("w1"), await claim("w2")]).toEqual(["getManifests", "wait"]);
  vi.advanceTimersByTime(imageCacheTimeouts.leaseMs);
  expect([await claim("w2"), await claim("w1")]).toEqual(["getManifests", "wait"]);
});

test("gives the download lease to another task when the downloading node is down", async () => {
  addNode("w2");
  await claim("w1");
  leader.observe(nodeStatus(asId("w1"), "down"));
  expect(await claim("w2")).toBe("getManifests");
});

test("continues a download after a leader change", async () => {
  addNode("w2");
  await claim("w1");
  changeLeader();
  await send("w1", { step: "renew" });
  expect(await claim("w2")).toBe("wait");
  await download("w1", encode(index, amd));
  expect(await claim("w2")).toBe("useStore");
});

test("lets Docker Engine pull directly for a while after a failed download", async () => {
  addNode("w2");
  await claim("w1");
  await send("w1", { step: "release", hasFailed: true });
  expect(await claim("w2")).toBe("useEngine");
  vi.advanceTimersByTime(imageCacheTimeouts.failureMs);
  expect(await claim("w2")).toBe("getManifests");
});

test("adds a platform when a node with another architecture joins", async () => {
  addNode("w2");
  await download("w1", encode(index, amd));
  addNode("w3", "aarch64");
  expect(await claim("w3")).toBe("getManifests");
  const plan = await send("w3", { step: "plan", manifests: encode(index, amd, arm) });
  expect(plan).toMatchObject({ blobs: [{ mediaType: expect.stringContaining("json") }, { size: "arm".length }] });
  await download("w3", encode(index, amd, arm));
  expect(await claim("w3")).toBe("useStore");
});

test("downloads the image again when the node with the only copy is down", async () => {
  addNode("w2");
  await download("w1", encode(index, amd));
  leader.observe(nodeStatus(asId("w1"), "down"));
  expect(await claim("w2")).toBe("getManifests");
});

test("does not cache an image when a node sends different manifests or omits blobs", async () => {
  await expect(send("w1", { step: "finish", manifests: encode(amd) })).rejects.toThrow("does not have the digest");
  await expect(send("w1", { step: "other" })).rejects.toThrow("a valid step field");
  expect(await send("w1", { step: "finish", manifests: encode(index, amd) })).toEqual({ action: "useEngine" });
  expect([...leader.state.images()]).toEqual([]);
});

test("keeps the cached image of a service until the cache is turned off", async () => {
  await download("w1", encode(index, amd));
  const later = leader.now + 48 * 3_600_000;
  expect(findGarbage(leader.state, later).images).toEqual([]);
  const setCache = (value: string): unknown => {
    const { meta, spec } = assertPresent(leader.state.cluster(), "the cluster");
    const Labels = { "skein.image-cache": value };
    return leader.mustRun({ kind: "updateCluster", version: meta.version, spec: { ...spec, Labels } });
  };
  setCache("false");
  expect(findGarbage(leader.state, leader.now).images).toMatchObject([{ id: index.digest, owners: [] }]);
});
