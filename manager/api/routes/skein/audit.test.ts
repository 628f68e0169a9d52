import { afterEach, beforeEach, expect, test } from "vitest";
import type { AuditBatch, AuditedChange } from "../../../../model/cluster/audit.ts";
import { getRows, Leader } from "../../../../test/model/leader.ts";
import { TestLeader } from "../../../plan/scenario/leader.ts";
import { withAuthorization } from "../../authz/authorize-route.ts";
import { type Call, type ClusterRoute, json } from "../../call.ts";
import { withSubmit } from "../../forwarding/presumed-leader.ts";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";
import { sample } from "../../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
});
afterEach(() => endpoint.stop());

const change = (id: string, seconds: number, more: Partial<AuditedChange>): AuditBatch => {
  const at = sample.at + seconds * 1_000;
  const meta = { version: seconds, createdAt: sample.at, updatedAt: at };
  return { id, meta, changes: [{ by: "alice", asked: `secret rm ${id}`, details: "", objects: [], ...more }] };
};

test("lists entries newest first, with optional time and user filters", async () => {
  endpoint.manager.put("audit", change("a", 1, { from: "10.0.0.7", details: "image a → b" }));
  endpoint.manager.put("audit", change("b", 3, { by: "bob", refused: { reason: "in use", count: 4 } }));
  const batch = change("c", 2, {});
  endpoint.manager.put("audit", { ...batch, changes: [...batch.changes, ...change("d", 2, {}).changes] });
  const { status, value } = await endpoint.get("/skein/v1/audit");
  const time = (seconds: number): unknown => expect.stringMatching(new RegExp(`^2026-01-02T03:04:0${5 + seconds}.12`));
  const first = { By: "bob", Asked: "secret rm b", Error: "in use", Count: 4, First: time(0) };
  expect({ status, value }).toMatchObject({
    status: 200,
    value: [
      { ...first, Time: time(3) },
      { By: "alice", Asked: "secret rm d", Time: time(2) },
      { By: "alice", Asked: "secret rm c", Time: time(2) },
      { By: "alice", Asked: "secret rm a", From: "10.0.0.7", Details: "image a → b", Time: time(1) },
    ],
  });
  const since = (sample.at + 1_500) / 1_000;
  expect((await endpoint.get(`/skein/v1/audit?since=${since}&by=alice`)).value).toMatchObject([
    { Asked: "secret rm d" },
    { Asked: "secret rm c" },
  ]);
  expect(await endpoint.get("/skein/v1/audit?since=yesterday")).toMatchObject({ status: 400 });
});

test("lists the batches of one Raft entry newest first", async () => {
  for (const id of ["a", "b"]) endpoint.manager.put("audit", change(id, 1, {}));
  const { value } = await endpoint.get("/skein/v1/audit");
  expect(value).toMatchObject([{ Asked: "secret rm b" }, { Asked: "secret rm a" }]);
});

test("denies an unauthorized change and records it in the audit log", async () => {
  const { manager } = endpoint;
  const spec = { Name: "key", Labels: {}, Data: "eA==" };
  const route: ClusterRoute = {
    method: "POST",
    path: "/secrets/create",
    handle: async (limited, { signal }) => json(201, await limited.submit({ kind: "createSecret", spec }, signal)),
  };
  const call: Call = {
    method: "POST",
    url: "/secrets/create",
    path: "/secrets/create",
    params: {},
    query: new URLSearchParams(),
    headers: {},
    body: new Uint8Array(),
    minor: 50,
    caller: { name: "ci", role: "deploy", stacks: ["shop"], from: "10.0.0.9" },
    signal: new AbortController().signal,
  };
  const leader = new Leader(getRows(new TestLeader()), 0);
  const backend = withSubmit(manager, async (command) => {
    leader.mustRun(command);
    return { warnings: [] };
  });
  await expect(withAuthorization(route).handle(backend, call)).rejects.toMatchObject({ code: "FORBIDDEN" });
  const reason: unknown = expect.stringContaining('permission to create secret key (names must begin with "shop_")');
  const changes = [...leader.state.all("audit")].flatMap((batch) => batch.changes);
  expect(changes).toMatchObject([{ by: "ci", from: "10.0.0.9", asked: "secret create key", refused: { reason } }]);
  expect([...leader.state.secrets()]).toEqual([]);
});

test("attributes a change to root when a manager sends it without a caller", async () => {
  const body = Buffer.from(JSON.stringify({ Name: "key", Data: "eA==" }));
  const headers = { "content-type": "application/json" };
  const response = await endpoint.api.handle({ method: "POST", path: "/secrets/create", headers, body });
  expect(response.status).toBe(201);
  expect(endpoint.manager.authors).toEqual(["root"]);
});
