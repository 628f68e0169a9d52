import { afterEach, beforeEach, expect, test } from "vitest";
import { FakeEndpoint } from "../../manager/api/test/fake-endpoint.ts";
import { sample } from "../../manager/api/test/fake-manager.ts";
import { skein } from "../test/session.ts";

let endpoint: FakeEndpoint;
let respond: () => unknown;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  const { manager } = endpoint;
  const node = sample.node("n1", "w1");
  manager.put("node", { ...node, ...(node.description && { description: { ...node.description, proxy: {} } }) });
  const Labels = { "skein.http.host": "shop.test", "skein.http.port": "80" };
  manager.put("service", sample.service("s1", sample.spec("web", { Labels })));
  const failure = { code: "port-closed", message: "open port 80", at: 0, retryAt: 60_000 } as const;
  manager.put("certificate", { id: "acme/shop.test", meta: node.meta, host: "shop.test", issuer: "acme", failure });
  manager.queryClients.set("n1", { supports: () => true, sendQuery: async () => respond() });
});
afterEach(() => endpoint.stop());

const run = (...args: string[]) => skein(args, { host: `unix://${endpoint.socketPath}` });
const request = { routeId: "s1/", client: "192.0.2.1", status: 200, bytes: 5, durationMs: 3, method: "GET" };
const entry = (time: number) => ({ ...request, time, url: `shop.test/${time}` });
const problem = "Failed to obtain a certificate for shop.test: open port 80";

test("`route ls` prints a table, and prints the routes' problems as warnings", async () => {
  const { stdout, stderr } = await run("route", "ls");
  expect(stdout.replace(/ +/g, " ")).toBe(
    "URL SERVICE BACKENDS TLS EXPIRES STATUS\nhttps://shop.test web 0/2 auto - failed\n",
  );
  expect(stderr).toBe(`warning: ${problem}\n`);
  expect(await run("route", "ls", "-q")).toMatchObject({ stdout: "https://shop.test\n", stderr: "" });
  expect((await run("route", "ls", "-q", "-f", "status=ready")).stdout).toBe("");
});

test("`service explain` shows why a certificate order failed", async () => {
  const { stdout } = await run("service", "explain", "web");
  expect(stdout).toContain(`\n${problem}\nNext attempt for shop.test: 1970-01-01T00:01:00.000Z\n`);
  expect((await run("service", "explain", "--format={{.Hostname}}", "web")).stdout).toBe("w1\nw2\n");
});

test("`route logs` prints recent requests without control characters", async () => {
  respond = () => [entry(1_000), { ...entry(2_000), url: "shop.test/\u001b]0;x\u0007\n\u202e" }];
  const { stdout } = await run("route", "logs", "--since", "2", "web");
  expect(stdout).toMatch(/^1970-01-01T00:00:02.000Z w1 192.0.2.1 GET shop.test\/[^\p{Cc}\u202e]+ 200 5B 3ms -\n$/u);
});

test("`route logs --follow` prints each request only once", async () => {
  const replies = [
    [entry(1), entry(2)],
    [entry(1), entry(2), entry(3)],
  ];
  respond = () => {
    if (replies.length === 1) endpoint.manager.tables.service.clear();
    return replies.shift();
  };
  const outcome = await run("route", "logs", "-f", "-n", "1", "--format={{.URL}}", "web");
  expect(outcome).toMatchObject({ stdout: "shop.test/2\nshop.test/3\n", exitCode: 1 });
});

test("`route logs` names the task, and the cause of a failure", async () => {
  const service = sample.service("s1", sample.spec("web"));
  const fields = { meta: { ...service.meta, createdAt: 0 }, nodeId: "n1", gatewayAddress: "10.200.1.2" };
  endpoint.manager.put("task", sample.task("2jh9akpal3q5rest", service, fields));
  respond = () => [{ ...entry(1), status: 502, taskAddress: "10.200.1.2", cause: "closed\u001b" }];
  expect((await run("route", "logs", "web")).stdout).toMatch(
    / 502 5B 3ms web\.1\.2jh9akpal3q5@w1 \(closed\P{Cc}*\)\n$/u,
  );
});
