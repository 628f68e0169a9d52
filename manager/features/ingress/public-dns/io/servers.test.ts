import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { realClock } from "../../../../../base/io/real.ts";
import { skein } from "../../../../../cli/test/session.ts";
import { freePort } from "../../../../../raft/test/free-port.ts";
import { FakeEndpoint } from "../../../../api/test/fake-endpoint.ts";
import { CloudflareProvider } from "../../acme/io/cloudflare.ts";
import { Rfc2136Provider } from "../../acme/io/rfc2136.ts";
import { startKnot, tsigSecret } from "../../acme/io/test/servers.ts";
import { probeProxy } from "./probe.ts";
import { addresses, TestSite } from "./test/site.ts";

/* Tests the network code against Knot and against HTTP mocks, all on loopback. */

const { m1, w1 } = addresses;
const { signal } = new AbortController();
let knot: Awaited<ReturnType<typeof startKnot>>;

beforeAll(async () => {
  knot = await startKnot([
    ...[`@ 3600 A ${m1}`, `one A ${w1}`, "shop CNAME one", `*.apps A ${w1}`, "*.alias CNAME one", "sub NS ns"],
    ...[`both 3600 A ${m1}`, `both 3600 A ${w1}`, "balancer A 203.0.113.9"],
  ]);
});
afterAll(() => knot.stop());

async function listen(listener: RequestListener): Promise<number> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

describe("RFC 2136", () => {
  const connect = (secret = tsigSecret): Rfc2136Provider =>
    new Rfc2136Provider(
      { host: "127.0.0.2", port: knot.port },
      { name: "acme", algorithm: "hmac-sha256", secret: Buffer.from(secret, "base64") },
      realClock,
    );

  test("lowers the TTL, and adds and removes single records at an apex", async () => {
    const [provider, name] = [connect(), "corp.test"];
    const list = async (): Promise<readonly string[]> =>
      (await provider.listRecords(name, signal)).records.map(({ address, ttl }) => `${address} ${ttl}`);
    expect(await list()).toEqual([`${m1} 3600`]);
    await provider.addRecord({ type: "A", name, value: m1 }, signal);
    expect(await list()).toEqual([`${m1} 60`]);
    await provider.addRecord({ type: "A", name, value: w1 }, signal);
    await provider.addRecord({ type: "AAAA", name, value: "2001:db8::1" }, signal);
    await provider.removeRecord({ type: "A", name, value: m1 }, signal);
    expect(await list()).toEqual([`${w1} 60`, "2001:db8::1 60"]);
  });

  test("lowers the TTL of several records", async () => {
    const name = "both.corp.test";
    for (const value of [m1, w1]) await connect().addRecord({ type: "A", name, value }, signal);
    expect((await connect().listRecords(name, signal)).records).toEqual(
      [m1, w1].map((address) => ({ address, ttl: 60 })),
    );
  });

  test.each([
    ["absent", false],
    ["x.apps", false],
    ["x.alias", false],
    ["shop", true],
  ])("lists no record of a wildcard or a CNAME target for %s", async (label, hasCname) => {
    expect(await connect().listRecords(`${label}.corp.test`, signal)).toMatchObject({ records: [], hasCname });
  });

  test("fails instead of listing no records when the key is wrong or the name is delegated", async () => {
    await expect(connect("AAAA").listRecords("one.corp.test", signal)).rejects.toThrow("BADSIG");
    await expect(connect().listRecords("x.sub.corp.test", signal)).rejects.toThrow("delegates");
  });
});

describe("Cloudflare", () => {
  const record = { type: "A", name: "corp.test", value: w1 } as const;

  async function startMock(existing: object) {
    const records = new Map<string, object>([
      ["first", { type: "A", content: m1, ttl: 1, ...existing }],
      ["mail", { type: "MX", content: "mail.corp.test" }],
    ]);
    const faults = { isLimited: false, losesResponse: false };
    const respond = async (request: IncomingMessage): Promise<unknown> => {
      const { pathname, searchParams } = new URL(request.url ?? "", "http://localhost");
      if (pathname === "/zones") return searchParams.get("name") === "corp.test" ? [{ id: "zone" }] : [];
      if (request.method === "GET") return [...records].map(([id, fields]) => ({ id, ...fields }));
      const id = pathname.split("/")[4] ?? `id${records.size}`;
      if (request.method === "DELETE") records.delete(id);
      else records.set(id, { ...records.get(id), ...((await json(request)) as object) });
      return {};
    };
    const port = await listen((request, response) => {
      if (faults.isLimited) return void response.writeHead(429, { "retry-after": "120" }).end();
      void respond(request).then((result) =>
        faults.losesResponse && request.method !== "GET"
          ? response.destroy()
          : response.end(JSON.stringify({ success: true, result })),
      );
    });
    return { records, faults, provider: new CloudflareProvider(`http://127.0.0.1:${port}`, "token", realClock) };
  }

  test("reads and writes the proxied flag at an apex", async () => {
    const { records, provider } = await startMock({ proxied: true });
    expect(await provider.listRecords("corp.test", signal)).toEqual({
      records: [{ address: m1, ttl: 0 }],
      hasCname: false,
      isProxied: true,
    });
    await provider.addRecord({ ...record, isProxied: true }, signal);
    await provider.removeRecord({ ...record, value: m1 }, signal);
    expect([...records.values()]).toMatchObject([{ type: "MX" }, { content: w1, proxied: true }]);
  });

  test("keeps a name proxied when it removes the only proxied record", async () => {
    const { records, provider } = await startMock({ proxied: true });
    await provider.addRecord(record, signal);
    await provider.removeRecord({ ...record, value: m1 }, signal);
    expect([...records.values()]).toEqual([
      { type: "MX", content: "mail.corp.test" },
      expect.objectContaining({ content: w1, proxied: true }),
    ]);
  });

  test("lowers an automatic TTL", async () => {
    const { records, provider } = await startMock({});
    await provider.addRecord({ ...record, value: m1 }, signal);
    expect([...records.values()]).toMatchObject([{ content: m1, ttl: 60 }, { type: "MX" }]);
  });

  test("creates no duplicate after a lost response, and reports the delay of status 429", async () => {
    const { records, faults, provider } = await startMock({});
    faults.losesResponse = true;
    await expect(provider.addRecord(record, signal)).rejects.toThrow("socket hang up");
    await provider.addRecord(record, signal);
    expect(records.size).toBe(3);
    faults.isLimited = true;
    await expect(provider.listRecords("corp.test", signal)).rejects.toMatchObject({ retryAfterMs: 120_000 });
  });
});

test.each([
  [200, "ok\n", "ok"],
  [503, "out of service\n", "out-of-service"],
  [200, "router login", "failed"],
  [503, "busy", "failed"],
])("classifies the probe response %i %j as %s", async (status, body, outcome) => {
  const port = await listen((_, response) => response.writeHead(status).end(body));
  expect(await probeProxy("127.0.0.1", signal, { http: port, https: port })).toBe(outcome);
});

test("fails the probe if only the HTTPS port is closed", async () => {
  const http = await listen((_, response) => response.end("ok"));
  await expect(probeProxy("127.0.0.1", signal, { http, https: await freePort() })).rejects.toThrow("ECONNREFUSED");
});

describe("doctor and node outage", () => {
  async function start() {
    const [site, endpoint] = [new TestSite(), await FakeEndpoint.start()];
    onTestFinished(() => endpoint.stop());
    endpoint.manager.view = () => site.world.state;
    site.configure({ DnsResolver: knot.address });
    for (const [index, label] of ["both", "balancer", "absent", "*.apps"].entries())
      site.script.run(`create s${index} skein.http.host=${label}.corp.test skein.http.port=80 skein.http.tls=off`);
    return { site, run: (line: string) => skein(line.split(" "), { host: `unix://${endpoint.socketPath}` }) };
  }

  test("warn only about the hosts that resolve to one of several ingress nodes", async () => {
    const { site, run } = await start();
    const warning = "*.apps.corp.test, shop.corp.test resolve only to w1";
    const { stdout } = await run("doctor");
    expect(stdout).toMatch(/public-address +warning \(1 of 3\)/);
    expect(stdout).toContain(`warning: w1: ${warning}`);
    expect((await run("node outage w1")).stderr).toContain(`Warning: ${warning}`);
    for (const line of ["node outage w2", "node outage --drain w1"]) expect((await run(line)).stderr).toBe("");
    site.updateNode("w1", { Labels: { "skein.public-address": w1, "skein.ingress": "true" } });
    expect((await run("doctor")).stdout).toMatch(/public-address +not tested/);
  });

  test("ask for the label when a host resolves into the public subnet of a node with a private address", async () => {
    const { site, run } = await start();
    site.updateNode("w2", { Labels: {} });
    site.report("w2", "ready", { networks: ["203.0.113.0/24"] });
    expect((await run("node outage w2")).stderr).toContain("balancer.corp.test may resolve only to w2");
    site.setAddress("w2", "203.0.113.2");
    expect((await run("node outage w2")).stderr).toBe("");
  });

  test("name an ingress node that is missing from a managed DNS name", async () => {
    const { site, run } = await start();
    site.configure({ DnsNamesAdd: ["edge.corp.test"] });
    site.updateNode("w2", { Labels: {} });
    expect((await run("doctor")).stdout).toContain("no public address is known for w2");
  });

  test("report a lookup that the nameserver rejects", async () => {
    const { site, run } = await start();
    site.script.run("create elsewhere skein.http.host=other.test skein.http.port=80 skein.http.tls=off");
    expect((await run("node outage w2")).stderr).toContain("failed to resolve other.test");
  });
});
