import { afterEach, beforeEach, expect, test } from "vitest";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { parseDescription } from "../../../../model/parse/node-message.ts";
import { asId } from "../../../../model/shared/id.ts";
import { FakeEndpoint } from "../../../api/test/fake-endpoint.ts";
import { sample } from "../../../api/test/fake-manager.ts";
import { findProblems } from "../../../problems/problem.ts";

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  const { manager } = endpoint;
  manager.put("node", sample.node("n1", "w1"));
  for (const name of ["shop", "bank"]) {
    const service = sample.service(name, sample.spec(`${name}_web`, { Labels: { [stackLabel]: name } }));
    manager.put("service", service);
    manager.put("task", sample.task(`${name}1`, service, { nodeId: asId("n1") }));
  }
});
afterEach(() => endpoint.stop());

const get = (path: string) => endpoint.get(`/skein/v1/${path}`);

test("lists task usage for all services or for selected services", async () => {
  expect((await get("usage/tasks")).value).toHaveLength(2);
  expect((await get("usage/tasks?services=bank_web")).value).toMatchObject([
    { id: "bank1", cpu: 0.25, memoryLimit: 4e9 },
  ]);
});

test("hides the task usage of other stacks", async () => {
  endpoint.caller = { name: "ann", role: "view", stacks: ["shop"] };
  expect((await get("usage/tasks")).value).toMatchObject([{ id: "shop1" }]);
  for (const path of ["services/shop/usage", "tasks/shop1/usage", "usage/tasks?services=shop"]) {
    expect((await get(path)).text, path).toContain('"cpu":0.25');
    expect((await get(path.replace("shop", "bank"))).status, path).toBe(404);
  }
});

test("includes task usage in the metrics on request", async () => {
  endpoint.node.presumed = { manager: endpoint.manager, confirm: async () => true };
  endpoint.manager.put("node", sample.node("n1", 'w"1'));
  expect((await get("metrics")).text).not.toContain("skein_task_");
  expect((await get("metrics?usage=1")).text).toContain(
    '\nskein_task_cpu_seconds_total{node="w\\"1",service="bank_web",task="bank_web.1.bank1"} 0.25\n',
  );
  endpoint.caller = { name: "ann", role: "view", stacks: ["shop"] };
  expect((await get("metrics")).status).toBe(403);
  await expect
    .poll(() => endpoint.manager.commands)
    .toMatchObject([{ requests: [{ by: "ann", asked: "GET /skein/v1/metrics" }] }]);
});

test("rejects an unsupported time span", async () => {
  expect(await get("nodes/w1/usage?span=week")).toMatchObject({
    status: 400,
    value: { message: 'invalid span "week": use "hour" or "day"' },
  });
});

test("reports a problem for a node with a full disk", () => {
  const problems = { hostname: "w1", fullDisks: ["/var/lib/docker"] };
  endpoint.manager.put(
    "node",
    sample.node("n1", "w1", { description: parseDescription(Buffer.from(JSON.stringify(problems))) }),
  );
  expect(findProblems(endpoint.manager.view(), sample.at)).toMatchObject([
    { title: "The disk on w1 is nearly full", cause: expect.stringContaining("/var/lib/docker") },
  ]);
});
