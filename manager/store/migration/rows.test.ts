import { expect, test } from "vitest";
import { getAuthForImage } from "../../../model/service/registry-auth.ts";
import { getUpdateFailure } from "../../../model/service/update-failure.ts";
import { asId } from "../../../model/shared/id.ts";
import { v1 } from "../../../proto/rpc.ts";
import { sampleTask } from "../../../scheduler/test/sample.ts";
import { ScenarioRunner } from "../../plan/scenario/runner.ts";
import { serviceSpec } from "../../plan/scenario/spec.ts";
import { decodeEntry, encodeEntry } from "../codec.ts";

/** Decodes a row as an older version has encoded it. */
function load(table: string, row: object) {
  const changes = [{ table, id: "a", row: Buffer.from(JSON.stringify(row)) }];
  return decodeEntry(v1.Entry.encode({ nowMs: 1, changes }).finish()).changes[0]?.row;
}

const { role: _role, origin: _origin, ...task } = sampleTask("a");
const service = { id: "a", spec: serviceSpec("web", ["image=registry.corp/web"]), specVersion: 1 };

test.each([
  [{}, { role: { kind: "replica" }, origin: "slot" }],
  [{ release: { timeoutMs: 5 } }, { role: { kind: "release", timeoutMs: 5 }, origin: "slot" }],
  [
    { release: { timeoutMs: 0 }, run: { user: "ann" } },
    { role: { kind: "run", user: "ann" }, origin: "slot" },
  ],
  [
    { canary: "serving", byUpdate: true },
    { role: { kind: "canary", receivesTraffic: true }, origin: "update" },
  ],
  [
    { canary: "standby", byUpdate: true },
    { role: { kind: "canary", receivesTraffic: false }, origin: "update" },
  ],
  [{ replacesLost: true }, { origin: "loss" }],
  [{ replacesLost: true, byUpdate: true }, { origin: "lossInUpdate" }],
  [{ replaces: "b" }, { replaces: { taskId: "b", reason: "rebalance" } }],
  [{ replaces: "b", evacuates: true }, { replaces: { taskId: "b", reason: "evacuation" } }],
  [{ startAfter: Number.NaN }, { startAfter: 0 }],
])("converts a task with %j", (old, fields) => {
  expect(load("task", { ...task, ...old })).toEqual({ ...task, role: { kind: "replica" }, origin: "slot", ...fields });
});

test("keeps the standby copy of a wiped volume, and drops the fields that detected the wipe", () => {
  const standby = { id: "a", volumes: ["data"], capturedAt: 1 };
  const old = { ...standby, largeEntries: [[]], directoryIds: [""], randomIds: [""], emptyAt: { data: 1 } };
  expect(load("standby", { ...old, shrunkAt: 1, wipedOnce: ["data"] })).toEqual(standby);
  const lost = { retiredAt: 2, emptiedVolumes: ["data"], wipedVolumes: ["data"], shrunkVolumes: [] };
  expect(load("standby", { ...old, ...lost })).toEqual({ ...standby, retiredAt: 2, hasDeletedData: true });
});

test("leaves a row of format 2 unchanged", () => {
  const row = sampleTask("a", { role: { kind: "release", timeoutMs: 5 }, origin: "loss" });
  expect(decodeEntry(encodeEntry(1, [{ table: "task", id: "a", row }])).changes[0]?.row).toEqual(row);
});

const error = "no suitable node (host-mode port already in use on 1 node)";
const blocked = { kind: "noNode", filters: ["hostPort"] };

test.each([
  ["a current reason", { error, blocked: { ...blocked, error } }, { error, blocked }],
  ["no reason", { error }, {}],
  ["an outdated reason", { error: "no suitable node", blocked: { ...blocked, error } }, {}],
  ["another error", { error: "service web is set aside: x" }, { error: "service web is set aside: x" }],
])("converts the status of a pending task with %s", (_, old, fields) => {
  const status = { state: "pending", timestamp: 0, message: "" };
  expect(load("task", { ...task, status: { ...status, ...old } }).status).toEqual({ ...status, ...fields });
});

test("binds credentials to the registry of the service's image", () => {
  const stored = Buffer.from('{"password":"p","serveraddress":"another.name"}\n').toString("base64url");
  const { registryAuth } = load("service", { ...service, registryAuth: stored });
  expect(getAuthForImage(registryAuth, "registry.corp/web:2")).toBe(registryAuth);
  expect(getAuthForImage(registryAuth, "elsewhere.example/web")).toBeUndefined();
});

test.each([
  [{ state: "paused" }, { cause: "text" }],
  [
    { state: "paused", hold: { phase: "release_failed", releaseTaskId: "t" } },
    { cause: "text", taskId: "t" },
  ],
  [{ state: "paused", hold: { phase: "canary_ready" } }, undefined],
  [{ state: "completed" }, undefined],
])("derives the failure of an update with %j from its message", (status, failure) => {
  expect(getUpdateFailure(load("service", { ...service, updateStatus: { ...status, message: "text" } }))).toEqual(
    failure,
  );
});

test("takes the ports of a standalone container from its spec", () => {
  const Ports = [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "host" }];
  const row = load("service", { ...service, spec: { ...service.spec, EndpointSpec: { Ports } }, attachedTo: "w1" });
  expect(row.standalone).toEqual({ bindings: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080 }] });
});

test("removes nameservers that are not IP addresses from services and tasks", () => {
  const template = (Nameservers: string[]) => ({ ContainerSpec: { Image: "web", DNSConfig: { Nameservers } } });
  const [old, converted] = [template(["10.0.0.1", "dns.test"]), template(["10.0.0.1"])];
  const spec = { ...service.spec, TaskTemplate: old };
  expect(load("task", { ...task, spec: old }).spec).toEqual(converted);
  const row = load("service", { ...service, spec, previousSpec: spec, revisions: [{ number: 1, spec }] });
  expect([row.spec, row.previousSpec, row.revisions[0].spec].map(({ TaskTemplate }) => TaskTemplate)).toEqual([
    converted,
    converted,
    converted,
  ]);
});

test("keeps the valid fields of a node's description, without the capability flags", () => {
  const node = new ScenarioRunner().world.state.node(asId("m1")) ?? expect.fail("m1 exists");
  const description = { ...node.description, canLock: true, listening: "80", lossyPeers: [7], pathMtu: 1400 };
  expect(load("node", { ...node, description }).description).toEqual({
    ...node.description,
    networks: undefined,
    pathMtu: 1400,
  });
});

test("treats an alert that was sent without a level as a warning", () => {
  const told = [{ id: "p" }, { id: "q", level: "error" }];
  expect(load("alert", { told }).told.map(({ level }) => level)).toEqual(["warning", "error"]);
});

test("dates an expiring join token to the creation of the cluster", () => {
  const derivedTokens = [{ id: "a", expiresAt: 9 }, { id: "b", createdAt: 7, expiresAt: 9 }, { id: "c" }];
  const cluster = load("cluster", { meta: { createdAt: 5 }, derivedTokens });
  expect(cluster.derivedTokens.map(({ createdAt }) => createdAt)).toEqual([5, 7, undefined]);
});

const parts = [{ volume: "data", snapshot: "s" }];

test.each([
  ["backupRun", { kind: "backup" }, { volumes: [] }],
  ["backupRun", { kind: "restore", backup: { parts } }, { volumes: ["data"] }],
  ["backupRun", { kind: "restore", backup: { parts }, volumes: ["wal"] }, { volumes: ["wal"] }],
  ["backupSchedule", { slots: {} }, { requiresAllData: false }],
  ["backupSchedule", { slots: {}, requiresAllData: true }, { requiresAllData: true }],
  [
    "backupSchedule",
    { slots: { 1: { lastGoodAt: 5, hasDumpError: true } }, requiresAllData: true },
    { slots: { 1: { lastGoodAt: 5, failures: { backup: { at: 5, error: "the dump command printed an error" } } } } },
  ],
  ["backupTarget", { nodes: { n: { repositories: [] } } }, { nodes: { n: { repositories: [], directory: {} } } }],
  ["certificate", { attempts: [{ at: 1 }, { owner: "a" }] }, { attempts: [{ at: 1, owner: "" }, { owner: "a" }] }],
])("adds the required fields to a %s with %j", (table, old, fields) => {
  expect(load(table, old)).toEqual({ ...old, ...fields });
});

test.each([
  ["prod", { "skein.name": "prod" }],
  ["a\nb", {}],
])("keeps the cluster name %j only if it is valid", (name, Labels) => {
  expect(load("cluster", { spec: { Labels: { "skein.name": name } } })).toEqual({ format: 1, spec: { Labels } });
});
