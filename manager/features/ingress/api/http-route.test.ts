import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { SiteCertificate } from "../../../../model/http/certificate.ts";
import type { ProxyHealth } from "../../../../model/http/node-status.ts";
import { stackLabel } from "../../../../model/labels/affinity.ts";
import { asId } from "../../../../model/shared/id.ts";
import { ProblemTracker } from "../../../api/problem-tracker.ts";
import { FakeEndpoint } from "../../../api/test/fake-endpoint.ts";
import { sample } from "../../../api/test/fake-manager.ts";
import { VisibleView } from "../../../authz/rbac/visible-view.ts";
import { findProblems } from "../../../problems/problem.ts";

const dayMs = 86_400_000;
const meta = { version: 1, createdAt: sample.at, updatedAt: sample.at };
const viewer = { name: "ann", role: "view", stacks: ["shop"] } as const;
const failure = { code: "wrong-a-record", message: "fix the A record", at: sample.at, retryAt: sample.at + 1 } as const;
const ownCertificate = `-----BEGIN CERTIFICATE-----
MIIBfTCCASOgAwIBAgIUSGg0BPYLrvORZ/qm1bOCU7vMKaIwCgYIKoZIzj0EAwIw
FDESMBAGA1UEAwwJc2hvcC50ZXN0MB4XDTI2MTIyNjExNTI0NVoXDTI3MDMyNjEx
NTI0NVowFDESMBAGA1UEAwwJc2hvcC50ZXN0MFkwEwYHKoZIzj0CAQYIKoZIzj0D
AQcDQgAEeG7YF7xSBx+/hkKz+9DmLLAV+/FMvDk8a69IaoD9pOmLd2OEZ/1d/65s
/uT9oO45fz4vsXWhq8rYOqjYAOw36KNTMFEwHQYDVR0OBBYEFIoY09yD1Zw3D2zg
WUu/k84LuTkcMB8GA1UdIwQYMBaAFIoY09yD1Zw3D2zgWUu/k84LuTkcMA8GA1Ud
EwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDSAAwRQIhAPDWyqKHKX2jBcv/nYCWmu7Q
jYhbX2MUs3p2dXoI4fcFAiAtGKc0iUWgBbvzEyckfhL/7wCSsCQxFiEF2L2Tcaz+
XA==
-----END CERTIFICATE-----`;
const ownExpiry = Date.parse("2027-03-26T11:52:45Z");

let endpoint: FakeEndpoint;
beforeEach(async () => {
  endpoint = await FakeEndpoint.start();
  endpoint.node.presumed = { manager: endpoint.manager, confirm: async () => true };
  putNode("n1");
  putNode("n2");
  for (const stack of ["shop", "bank"]) putService(stack);
});
afterEach(() => endpoint.stop());

function putNode(id: string, proxy: ProxyHealth = {}): void {
  const node = sample.node(id, id.replace("n", "w"));
  endpoint.manager.put("node", { ...node, ...(node.description && { description: { ...node.description, proxy } }) });
}

function putService(stack: string, labels: Readonly<Record<string, string>> = {}): void {
  const Labels = { [stackLabel]: stack, "skein.http.host": `${stack}.test`, "skein.http.port": "3000", ...labels };
  const service = sample.service(stack, sample.spec(`${stack}_web`, { Labels, Mode: { Replicated: { Replicas: 1 } } }));
  endpoint.manager.put("service", service);
  endpoint.manager.put("task", sample.task(`${stack}1`, service, { nodeId: asId("n1") }));
}

function putCertificate(daysLeft: number | undefined, more: Partial<SiteCertificate> = {}): SiteCertificate {
  const notAfter = sample.at + (daysLeft ?? 0) * dayMs;
  const issued = { chain: "chain", key: "PRIVATE", notBefore: notAfter - 90 * dayMs, notAfter };
  const base = { id: "acme/shop.test", meta, host: "shop.test", issuer: "acme" } as const;
  const row = { ...base, ...(daysLeft !== undefined && { issued }), ...more };
  endpoint.manager.put("certificate", row);
  return row;
}

function putReply(node: string, reply: () => unknown): void {
  endpoint.manager.queryClients.set(node, { supports: () => true, sendQuery: async () => reply() });
}

const get = (path: string) => endpoint.get(`/skein/v1/${path}`);
const list = async (filters: object) =>
  (await get(`routes?filters=${encodeURIComponent(JSON.stringify(filters))}`)).value;
const getShopRoutes = () => list({ stack: ["shop"] });
const listProblems = (now = sample.at) => findProblems(endpoint.manager.view(), now);

describe("the route list", () => {
  test.each([{ role: { kind: "run" } }, { role: { kind: "canary", receivesTraffic: false } }])(
    "does not count a task without traffic: %j",
    async (role) => {
      const service = endpoint.manager.view().serviceByName("shop_web");
      endpoint.manager.put("task", sample.task("shop2", service, { nodeId: asId("n1"), ...role }));
      expect(await getShopRoutes()).toMatchObject([{ ReadyBackends: 1 }]);
    },
  );

  test("lets read-only users see the routes and certificates of their stack, but not the private keys", async () => {
    putCertificate(60);
    putService("shop", {
      "skein.http.api.host": "a.test,b.test",
      "skein.http.api.port": "81",
      "skein.http.api.path": "/v1",
      "skein.http.api.tls": "off",
    });
    expect((await get("routes")).text).not.toContain("PRIVATE");
    endpoint.caller = viewer;
    expect((await get("routes")).value).toMatchObject([
      {
        URLs: ["https://shop.test"],
        ReadyBackends: 1,
        Status: "ready",
        Certificates: [{ NotAfter: "2026-03-03T03:04:05.120Z" }],
      },
      { ID: "shop/api", URLs: ["http://a.test/v1", "http://b.test/v1"], Certificates: [] },
    ]);
    expect(
      JSON.stringify(new VisibleView(viewer, endpoint.manager.view()).certificate("acme/shop.test")),
    ).not.toContain("PRIVATE");
  });

  test("reports that requests still go to the only task while its node is down", async () => {
    putCertificate(60);
    endpoint.manager.put("task", { ...endpoint.manager.view().task(asId("shop1")), away: sample.at });
    endpoint.caller = viewer;
    const Problems = [expect.stringContaining("cannot be confirmed as running")];
    expect(await getShopRoutes()).toMatchObject([{ ReadyBackends: 0, Problems }]);
  });

  test("gives the output of a failing ready check as the cause of missing backends", async () => {
    const task = assertPresent(endpoint.manager.view().task(asId("shop1")), "the task");
    const ready = { isPassing: false, since: sample.at, output: "status 500" };
    endpoint.manager.put("task", { ...task, status: { ...task.status, checks: { ready } } });
    expect(await getShopRoutes()).toMatchObject([
      { Problems: ["A task of shop_web fails its ready check: status 500"] },
    ]);
  });

  test("names the issuer of a certificate", async () => {
    putCertificate(60, { issued: { chain: ownCertificate, key: "", notBefore: sample.at, notAfter: ownExpiry } });
    endpoint.caller = viewer;
    expect(await getShopRoutes()).toMatchObject([{ Certificates: [{ Issuer: "shop.test" }] }]);
  });

  test("filters routes, and rejects an unknown filter or status", async () => {
    putCertificate(60);
    expect(await list({ status: ["pending"] })).toMatchObject([{ ServiceName: "bank_web" }]);
    expect(await list({ host: ["Shop.test"], tls: ["auto"] })).toMatchObject([{ ServiceName: "shop_web" }]);
    expect(await list({ service: ["bank_web"], tls: ["off"] })).toEqual([]);
    expect(await list({ status: ["fine"] })).toEqual({ message: "invalid filter 'status=[fine]'" });
    expect(await list({ name: ["x"] })).toEqual({ message: "invalid filter 'name'" });
  });

  test("reports the no-backends status for a route without running tasks, except in maintenance mode", async () => {
    putCertificate(60);
    endpoint.manager.tables.task.clear();
    expect(await getShopRoutes()).toMatchObject([{ Status: "no-backends", ReadyBackends: 0, DesiredBackends: 1 }]);
    putService("shop", { "skein.http.maintenance": "true" });
    expect(await getShopRoutes()).toMatchObject([{ Status: "maintenance" }]);
  });
});

describe("certificate problems", () => {
  test.each([
    [undefined, true, "failed", "error", "Failed to obtain a certificate for shop.test"],
    [29, true, "degraded", "warning", "Failed to renew the certificate for shop.test, which expires on 2026-01-31"],
    [14, false, "degraded", "warning", "The certificate for shop.test expires on 2026-01-16"],
    [-1, false, "failed", "error", "The certificate for shop.test expired on 2026-01-01"],
  ])(
    "reports a certificate's status (%s days left, renewal failed: %s, status %s)",
    async (daysLeft, hasFailed, Status, level, title) => {
      putCertificate(daysLeft, hasFailed ? { failure } : {});
      expect(listProblems()).toMatchObject([{ level, title, command: "skein service explain shop_web" }]);
      endpoint.caller = viewer;
      const Problems = [`${title}: ${hasFailed ? failure.message : "its renewal is overdue"}`];
      expect((await get("services/shop/explain")).value).toMatchObject({ Routes: [{ Status, Problems }] });
    },
  );

  test("reports no problem while an order is pending or while a renewal is not yet overdue", () => {
    putCertificate(16);
    expect(listProblems()).toEqual([]);
  });

  test("reports a failed certificate order without waiting for the next full scan", () => {
    const [tracker, view] = [new ProblemTracker(), endpoint.manager.view()];
    expect(tracker.read(view, view, sample.at)).toEqual([]);
    const row = putCertificate(undefined, { failure });
    tracker.add({ change: { table: "certificate", id: row.id, row }, at: sample.at });
    expect(tracker.read(view, view, sample.at)).toMatchObject([{ cause: failure.message }]);
  });

  test("marks a certificate in the route list only while it has a problem", async () => {
    putCertificate(60);
    expect(JSON.stringify(await getShopRoutes())).not.toContain("HasProblem");
    putCertificate(5);
    expect(await getShopRoutes()).toMatchObject([{ Certificates: [{ HasProblem: true }] }]);
  });

  test("reports the expiry of a user-supplied certificate", async () => {
    const Data = btoa(`-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n${ownCertificate}`);
    endpoint.manager.put("secret", {
      id: asId("s"),
      meta,
      spec: { Name: "own", Labels: { [stackLabel]: "shop" }, Data },
    });
    putService("shop", { "skein.http.tls": "secret:own" });
    expect(listProblems(ownExpiry - 15 * dayMs)).toEqual([]);
    expect(listProblems(ownExpiry - 13 * dayMs)).toMatchObject([
      { title: expect.stringContaining("secret own expires") },
    ]);
    endpoint.caller = viewer;
    expect(await getShopRoutes()).toMatchObject([
      { Certificates: [{ NotAfter: new Date(ownExpiry).toISOString(), Issuer: "shop.test" }] },
    ]);
    expect(atob(new VisibleView(viewer, endpoint.manager.view()).secret(asId("s"))?.spec.Data ?? "")).toBe(
      ownCertificate,
    );
    expect((await endpoint.get("/secrets/own")).text).not.toContain("Data");
  });
});

describe("proxy problems", () => {
  test("reports routes as degraded or failed when proxies fail", async () => {
    putCertificate(60);
    putNode("n1", { error: "port 80 is in use" });
    expect(listProblems()).toMatchObject([
      { title: "The HTTP proxy on w1 is not running", cause: "port 80 is in use" },
    ]);
    expect(await getShopRoutes()).toMatchObject([{ Status: "degraded" }]);
    putNode("n2", { rejections: [{ kind: "route", id: "shop/", reason: "bad hash" }] });
    expect(await getShopRoutes()).toMatchObject([
      {
        Status: "failed",
        Problems: ["The proxy on w2 rejected the route for shop.test: bad hash", expect.any(String)],
      },
    ]);
  });

  test("reports a route whose requests fail, from the earliest report", async () => {
    putCertificate(60);
    const reason = "status 500, sent by the application";
    putNode("n1", { failingRoutes: [{ id: "shop/", since: 20, reason }] });
    putNode("n2", { failingRoutes: [{ id: "shop/", since: 10, reason }] });
    const [title, cause] = ["Requests to shop.test are failing", expect.stringContaining(reason)];
    expect(listProblems()).toMatchObject([{ level: "error", title, cause, since: 10 }]);
    expect(await getShopRoutes()).toMatchObject([{ Status: "failing", Problems: [cause] }]);
  });

  test("reports a route as pending while any proxy loads its users", async () => {
    putService("shop", { "skein.http.tls": "off", "skein.http.auth": "secret:users" });
    putNode("n2", { loadingRoutes: ["shop/"] });
    expect(await getShopRoutes()).toMatchObject([
      {
        Status: "pending",
        IsLoadingUsers: true,
        Problems: [expect.stringContaining("secret users cannot log in yet")],
      },
    ]);
    putNode("n2", { loadingRoutes: ["bank/"] });
    expect(await getShopRoutes()).toMatchObject([{ Status: "ready", Problems: [] }]);
  });

  test("hides proxy errors about other stacks' routes", () => {
    putNode("n1", { rejections: [{ kind: "certificate", id: "bank.test", reason: "bad key" }] });
    expect(listProblems()).toMatchObject([{ about: { name: "bank_web" }, cause: "bad key" }]);
    expect(findProblems(new VisibleView(viewer, endpoint.manager.view()), sample.at)).toEqual([]);
  });

  test("reports that there are no ingress nodes only if at least one route exists", () => {
    for (const node of [...endpoint.manager.view().nodes()])
      endpoint.manager.put("node", { ...node, spec: { ...node.spec, Labels: { "skein.ingress": "false" } } });
    expect(listProblems()).toMatchObject([{ id: "ingress-nodes" }]);
    endpoint.manager.tables.service.clear();
    expect(listProblems()).toEqual([]);
  });
});

describe("traffic", () => {
  const status = (requests: number, responses5xx: number, latencyMs: number) => {
    const statistics = { requests, responses4xx: 0, responses5xx, latencyMs };
    return { routes: { "shop/": statistics, "bank/": statistics } };
  };

  test("sums the traffic rates of all nodes, even when a counter is reset", async () => {
    const replies = { n1: status(100, 0, 5), n2: status(900, 9, 5) };
    for (const node of ["n1", "n2"] as const) putReply(node, () => replies[node]);
    endpoint.caller = viewer;
    expect((await get("routes/traffic")).value).toEqual({ Routes: [], Warnings: [] });
    Object.assign(replies, { n1: status(400, 10, 10), n2: status(100, 0, 50) });
    vi.spyOn(endpoint.manager, "now").mockReturnValue(sample.at + 10_000);
    const expected = {
      ID: "shop/",
      RequestsPerSecond: 40,
      Responses4xxPerSecond: 0,
      Responses5xxPerSecond: 1,
      LatencyMs: 20,
    };
    expect((await get("routes/traffic")).value).toEqual({ Routes: [expected], Warnings: [] });
    replies.n1 = status(9_999, 0, 0);
    expect((await get("routes/traffic")).value, "a recent sample is reused").toMatchObject({ Routes: [expected] });
  });

  test("exports metrics, and skips a node whose reply is invalid", async () => {
    putCertificate(60, { failure });
    putReply("n1", () => status(7, 2, 250));
    putReply("n2", () => ({ routes: { "shop/": { requests: "1\nevil 1" } } }));
    const labels = '{service="shop_web",certificate="shop.test",source="acme"}';
    const { text: plain } = await get("metrics");
    expect(plain).toContain(
      `skein_certificate_expiry_timestamp_seconds${labels} ${(sample.at + 60 * dayMs) / 1_000}\n`,
    );
    expect(plain).toContain(`skein_certificate_order_failed${labels} 1\n`);
    expect(plain).not.toContain("skein_route_");
    const { text } = await get("metrics?usage=1");
    expect(text.match(/^skein_route_.*shop_web.*$/gm)).toEqual(
      [
        ["requests_total", 7],
        ["responses_4xx_total", 0],
        ["responses_5xx_total", 2],
        ["latency_seconds", 0.25],
      ].map(([name, value]) => `skein_route_${name}{node="w1",node_id="n1",service="shop_web",route=""} ${value}`),
    );
  });
});

describe("the access log", () => {
  const entry = (url: string, time: number, more: object = {}) => ({
    routeId: "shop/",
    url,
    time,
    durationMs: 1,
    status: 200,
    ...more,
  });

  test("merges the access log entries of all nodes in order of request completion", async () => {
    putReply("n1", () => [entry("old", 1), entry("slow", 2, { durationMs: 50 }), entry("x", 60, { routeId: "bank/" })]);
    putReply("n2", () => [entry("a\u001b[2Jb", 10)]);
    const { value } = await get("services/shop_web/access-log?tail=2");
    expect(value).toMatchObject({
      Entries: [{ Node: "w2", URL: expect.stringMatching(/^a\P{Cc}+b$/u) }, { URL: "slow" }],
    });
  });

  test("warns about nodes that are disconnected or send an invalid reply", async () => {
    putReply("n1", () => [entry("x", 1e300)]);
    expect((await get("services/shop/access-log")).value).toEqual({
      Entries: [],
      Warnings: [
        expect.stringMatching(/w1: .*time must be a number/),
        expect.stringContaining("w2: the node is not connected"),
      ],
    });
  });

  test("rejects invalid log requests", async () => {
    endpoint.manager.put("service", sample.service("db", sample.spec("db")));
    expect((await get("services/shop/access-log?tail=-1")).status).toBe(400);
    expect((await get("services/db/access-log")).status).toBe(400);
    endpoint.caller = viewer;
    expect((await get("services/bank/access-log")).status).toBe(404);
  });
});
