import { afterEach, beforeEach, expect, test } from "vitest";
import type { Node } from "../../../model/node/node.ts";
import { asId } from "../../../model/shared/id.ts";
import { findNodeProblems } from "../../problems/problem.ts";
import { FakeEndpoint } from "../test/fake-endpoint.ts";
import { sample } from "../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  putEntry("old", "down");
  putEntry("new", "ready");
});
afterEach(() => endpoint.stop());

/** Stores a node with the hostname w1. The node "new" joined later than the node "old". */
function putEntry(id: "old" | "new", state: Node["status"]["state"], dataPathAddress = "192.168.9.11"): void {
  const node = sample.node(id, "w1", { dataPathAddress });
  const meta = { ...node.meta, createdAt: id === "new" ? 2 : 1 };
  endpoint.manager.put("node", { ...node, meta, status: { ...node.status, state } });
}

test.each([
  ["the previous entry is down", "down", "ready", "192.168.9.11", "new"],
  ["the host has another address now", "down", "ready", "192.168.9.12", "new"],
  ["the previous entry is not marked down yet", "ready", "unknown", "192.168.9.11", "new"],
  ["the host has failed since", "down", "down", "192.168.9.11", "new"],
  ["the newer of two hosts is down", "ready", "down", "192.168.9.12", "old"],
] as const)("resolves a hostname to the active node entry when %s", async (_, oldState, newState, address, ID) => {
  putEntry("old", oldState);
  putEntry("new", newState, address);
  expect((await endpoint.get("/nodes/w1")).value).toMatchObject({ ID });
});

test("rejects a hostname as ambiguous when two live nodes share it", async () => {
  putEntry("old", "ready", "192.168.9.12");
  expect(await endpoint.get("/nodes/w1")).toMatchObject({ status: 400, text: expect.stringContaining("ambiguous") });
});

test("resolves a hostname to the live node in updates and filters", async () => {
  const service = sample.service("web", sample.spec("web"));
  endpoint.manager.put("service", service);
  for (const id of ["old", "new"]) endpoint.manager.put("task", sample.task(`on-${id}`, service, { nodeId: asId(id) }));
  expect((await endpoint.get(`/tasks?filters=${encodeURIComponent('{"node":["w1"]}')}`)).value).toMatchObject([
    { ID: "on-new" },
  ]);
  await endpoint.post("/nodes/w1/update?version=1", { Role: "worker", Availability: "drain" });
  await endpoint.send("DELETE", "/nodes/ol", undefined, {});
  expect(endpoint.manager.commands).toMatchObject([
    { kind: "updateNode", id: "new" },
    { kind: "removeNode", id: "old" },
  ]);
});

test("`node rm` rejects the hostname of a rejoined host, and suggests the ID of the old node entry", async () => {
  const { text } = await endpoint.send("DELETE", "/nodes/w1", undefined, {});
  expect(text).toContain(
    "node new is not down and can't be removed; to remove the old node with the hostname w1, use its id: old",
  );
  expect(endpoint.manager.commands).toEqual([]);
});

test.each([
  ["with --force", "ready", "?force=1"],
  ["while the host is down", "down", ""],
] as const)("`node rm` requires an ID when an old node entry has the same hostname (%s)", async (_, state, query) => {
  putEntry("new", state);
  expect(await endpoint.send("DELETE", `/nodes/w1${query}`, undefined, {})).toMatchObject({
    status: 400,
    text: expect.stringContaining("use its id: old; to remove the current node, use its id: new"),
  });
  await endpoint.send("DELETE", `/nodes/new${query}`, undefined, {});
  expect(endpoint.manager.commands).toMatchObject([{ kind: "removeNode", id: "new" }]);
});

test("reports the live node's metrics under the shared hostname", async () => {
  endpoint.node.presumed = { manager: endpoint.manager, confirm: () => Promise.resolve(true) };
  endpoint.manager.states.set(asId("new"), { leader: true, reachable: true });
  endpoint.manager.states.set(asId("old"), { leader: false, reachable: false });
  const { text } = await endpoint.get("/skein/v1/metrics");
  expect(text).toContain('reachable{node="w1"} 1');
  expect(text).toContain('reachable{node="old"} 0');
});

test("reports a warning for the old node entry", () => {
  const problems = findNodeProblems(endpoint.manager.view(), sample.at).filter(({ about }) => about.kind === "node");
  expect(problems).toMatchObject([{ level: "warning", command: "skein node rm old" }]);
});
