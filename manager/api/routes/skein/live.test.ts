import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../../test/fake-endpoint.ts";
import { sample } from "../../test/fake-manager.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.rows = endpoint.manager.view();
});
afterEach(() => endpoint.stop());

const web = sample.service("web", sample.spec("shop_web", { Labels: { "com.docker.stack.namespace": "shop" } }));

async function* live() {
  let rest = "";
  for await (const part of await endpoint.open("GET", "/skein/v1/live")) {
    const lines = (rest + String(part)).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) yield JSON.parse(line);
  }
}

async function waitForLine(lines, isLast) {
  const read = [];
  for (;;) {
    const { value } = await lines.next();
    read.push(value);
    if (isLast(value)) return read;
  }
}

function commit(written) {
  for (const listener of endpoint.node.commitListeners) listener(written);
}

test("starts with a summary of the whole cluster and then streams changes", async () => {
  endpoint.manager.put("service", web);
  endpoint.manager.put("task", sample.task("t1", web));
  endpoint.manager.put(
    "task",
    sample.task("old", web, { desiredState: "shutdown", status: { state: "shutdown", timestamp: 1, message: "" } }),
  );
  const lines = live();
  const first = await waitForLine(lines, ({ kind }) => kind === "complete");
  expect(first[0]).toMatchObject({ kind: "caller", caller: { name: "root", role: "admin" } });
  const rows = Object.fromEntries(first.flatMap(({ table, put }) => (table === undefined ? [] : [[table, put]])));
  expect(rows["service"]).toMatchObject([{ id: "web", name: "shop_web", stack: "shop", replicas: 2 }]);
  expect(rows["task"]).toMatchObject([{ id: "t1", service: "web", state: "running" }]);
  await waitForLine(lines, ({ kind }) => kind === "alive");
  endpoint.manager.tables.task.delete("t1");
  endpoint.manager.put("service", { ...web, spec: sample.spec("shop_web", { Mode: { Replicated: { Replicas: 5 } } }) });
  commit([{ change: { table: "task", id: "t1" } }, { change: { table: "service", id: "web" } }]);
  const changes = await waitForLine(lines, ({ table }) => table === "service");
  expect(changes).toMatchObject([
    { table: "task", put: [], drop: ["t1"] },
    { table: "service", put: [{ id: "web", replicas: 5 }], drop: [] },
  ]);
  await lines.return?.();
});

test("does not reveal other stacks' changes to a client limited to one stack", async () => {
  endpoint.caller = { name: "ci", role: "view", stacks: ["shop"] };
  const bank = sample.service("bankdb", sample.spec("bank_db", { Labels: { "com.docker.stack.namespace": "bank" } }));
  for (const row of [web, bank]) endpoint.manager.put("service", row);
  const lines = live();
  await waitForLine(lines, ({ kind }) => kind === "alive");
  endpoint.manager.tables.service.clear();
  commit([bank, web].map((before) => ({ change: { table: "service", id: before.id }, before })));
  const [change] = await waitForLine(lines, ({ kind }) => kind === "rows");
  expect(change).toEqual({ kind: "rows", table: "service", put: [], drop: ["web"] });
  await lines.return?.();
});

test("sends a full snapshot to a client that falls far behind", async () => {
  const lines = live();
  await waitForLine(lines, ({ kind }) => kind === "alive");
  endpoint.manager.put("service", web);
  commit(Array.from({ length: 20_001 }, (_, index) => ({ change: { table: "task", id: `t${index}` } })));
  const [first, ...more] = await waitForLine(lines, ({ kind }) => kind === "complete");
  expect(first).toEqual({ kind: "reset" });
  expect(more.find(({ table }) => table === "service")).toMatchObject({ put: [{ id: "web" }] });
  await lines.return?.();
});

test("releases its listener when the client disconnects", async () => {
  const lines = live();
  await waitForLine(lines, ({ kind }) => kind === "alive");
  expect(endpoint.node.commitListeners.size).toBe(1);
  await lines.return?.();
  await expect.poll(() => endpoint.node.commitListeners.size).toBe(0);
});

test("returns an error on a node that has no cluster state", async () => {
  endpoint.node.rows = undefined;
  endpoint.node.route = () => {
    throw new Error("worker");
  };
  expect((await endpoint.get("/skein/v1/live")).status).toBe(500);
});

test("streams the new cluster name when the name label changes", async () => {
  const lines = live();
  await waitForLine(lines, ({ kind }) => kind === "alive");
  const before = sample.cluster();
  const row = { ...before, spec: { ...before.spec, Labels: { "skein.name": "production" } } };
  endpoint.manager.put("cluster", row);
  commit([{ change: { table: "cluster", id: row.id, row }, before }]);
  expect(await waitForLine(lines, () => true)).toEqual([{ kind: "cluster", name: "production" }]);
  await lines.return();
});
