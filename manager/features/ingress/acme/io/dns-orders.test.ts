import { randomUUID, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { createServer as createTcpServer } from "node:net";
import { json } from "node:stream/consumers";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../../../../../raft/test/free-port.ts";
import { dayMs } from "../state.ts";
import { followDelegation } from "./dns-delegation.ts";
import { createResolver, findAuthoritativeServers, isPublished } from "./dns-lookup.ts";
import { Rfc2136Provider } from "./rfc2136.ts";
import { CertificateCluster } from "./test/certificate-cluster.ts";
import { startCa, startKnot, startResolver, type TestCa, type TestResolver, tsigSecret } from "./test/servers.ts";

let ca: TestCa;
let cluster: CertificateCluster;
const signal = new AbortController().signal;

afterEach(() => {
  cluster.stopLeader();
  ca.intercept = undefined;
});

function expectIssued(host: string): void {
  const { issued, failure, challengeRecord } = cluster.getRow(host);
  expect({ failure, challengeRecord }).toEqual({});
  expect(new X509Certificate(issued?.chain ?? "").subjectAltName).toBe(`DNS:${host}`);
}

describe("RFC 2136", () => {
  let knot: Awaited<ReturnType<typeof startKnot>>;
  const key = { name: "acme", algorithm: "hmac-sha256", secret: Buffer.from(tsigSecret, "base64") } as const;
  const expectNoRecord = (name: string): Promise<void> =>
    expect(createResolver(knot.address).resolveTxt(`_acme-challenge.${name}`)).rejects.toMatchObject({
      code: "ENOTFOUND",
    });

  beforeAll(async () => {
    knot = await startKnot([
      "_acme-challenge.alias CNAME _acme-challenge.hop",
      "_acme-challenge.hop CNAME _ACME-challenge.End",
      "*.catch-all CNAME ns",
      "_acme-challenge.loop CNAME _acme-challenge.loop",
    ]);
    ca = await startCa({ resolver: knot.address, httpPort: await freePort() });
  });
  afterAll(() => Promise.all([ca.stop(), knot.stop()]));
  beforeEach(() => {
    cluster = new CertificateCluster({});
    cluster.createSecret("tsig", `${tsigSecret}\n`);
    cluster.createSecret("wrong", btoa("another key"));
    cluster.createSecret("text", "key acme { secret; }");
    const provider = { dnsProvider: "rfc2136", dnsSecret: "tsig", dnsServer: knot.address, dnsTsigKey: "acme" };
    cluster.configure({ ...ca.settings, ...provider, dnsResolver: knot.address });
  });

  test("orders no separate certificates for hosts that a wildcard certificate covers", async () => {
    cluster.configure({ acmeChallenge: "dns-01", dnsTsigKey: "LONG.", dnsTsigAlgorithm: "hmac-sha512" });
    cluster.deploy("web", "*.shop.corp.test,shop.corp.test,www.shop.corp.test");
    await cluster.settle();
    expectIssued("*.shop.corp.test");
    expectIssued("shop.corp.test");
    expect([...cluster.state.certificates()]).toHaveLength(2);
    await expectNoRecord("shop.corp.test");
  });

  test("follows a chain of CNAME records, also when the leader changes after it has stored the TXT record", async () => {
    cluster.onCommit = () => {
      if (cluster.state.certificate("acme/*.alias.corp.test")?.challengeRecord !== undefined) cluster.stopLeader();
    };
    cluster.deploy("web", "*.alias.corp.test");
    await cluster.settle();
    expect(cluster.getRow("*.alias.corp.test").challengeRecord?.name).toBe("_acme-challenge.end.corp.test");
    cluster.onCommit = undefined;
    await cluster.settle();
    expectIssued("*.alias.corp.test");
    await expectNoRecord("end.corp.test");
  });

  test("obtains a certificate when a wildcard CNAME record matches the challenge name", async () => {
    cluster.deploy("web", "*.catch-all.corp.test");
    await cluster.settle();
    expectIssued("*.catch-all.corp.test");
  });

  test("reads CNAME records from the next server when a nameserver is unreachable", async () => {
    const name = "_acme-challenge.alias.corp.test";
    const unreachable = createResolver(`127.0.0.2:${await freePort()}`);
    const servers = await findAuthoritativeServers(createResolver(knot.address), name, knot.port);
    expect(await followDelegation(name, async () => [unreachable, ...servers])).toEqual({
      name: "_acme-challenge.end.corp.test",
    });
    expect(await followDelegation(name, async () => [unreachable])).toMatchObject({ name, isUncertain: true });
  });

  test("places only one order when the leader changes", async () => {
    let step = 0;
    for (let isInterrupted = true; isInterrupted; step += 1) {
      const name = `step${step}.corp.test`;
      let remaining = step;
      cluster.onCommit = () => {
        if (remaining-- === 0) cluster.stopLeader();
      };
      cluster.deploy("web", `*.${name}`);
      await cluster.settle();
      isInterrupted = remaining < 0;
      await cluster.settle();
      expectIssued(`*.${name}`);
      expect(ca.listOrders(`*.${name}`)).toHaveLength(1);
      await expectNoRecord(name);
    }
    expect(step).toBeGreaterThan(14);
  }, 240_000);

  test.each([
    ["the key is wrong", { dnsSecret: "wrong" }, "a.corp.test", "BADSIG"],
    ["the key's name is unknown", { dnsTsigKey: "other" }, "b.corp.test", "BADKEY"],
    ["the secret is not base64", { dnsSecret: "text" }, "c.corp.test", "in base64"],
    ["the server lacks the zone", {}, "other.test", "has no zone"],
    ["the CNAME records form a loop", {}, "loop.corp.test", "form a loop"],
  ])("reports the cause and does not ask the CA to validate when %s", async (_title, settings, name, cause) => {
    cluster.configure(settings);
    cluster.deploy("web", `*.${name}`);
    await cluster.settle();
    const { failure, attempts } = cluster.getRow(`*.${name}`);
    expect(failure).toMatchObject({ code: "dns-provider", message: expect.stringContaining(cause) });
    expect(attempts?.map(({ kind }) => kind)).toEqual(["order"]);
  });

  test("continues the order immediately when the settings are corrected", async () => {
    cluster.configure({ dnsServer: `127.0.0.1:${await freePort()}` });
    cluster.deploy("web", "*.fixed.corp.test");
    await cluster.settle();
    expect(cluster.getRow("*.fixed.corp.test").failure?.message).toContain("--dns-server");
    await cluster.settleAt(cluster.clock.now() + 1);
    cluster.configure({ dnsServer: knot.address });
    await cluster.settle();
    expectIssued("*.fixed.corp.test");
    expect(ca.listOrders("*.fixed.corp.test")).toHaveLength(1);
  });

  test("reports an error when a wildcard host has no DNS provider", async () => {
    const requests = ca.exchanges.length;
    cluster.configure({ dnsProvider: "" });
    cluster.deploy("web", "*.none.corp.test");
    await cluster.settle();
    expect(cluster.getRow("*.none.corp.test").failure).toMatchObject({
      code: "dns-provider",
      message: expect.stringContaining("--dns-provider"),
    });
    expect(ca.exchanges).toHaveLength(requests);
  });

  test("checks DNS propagation at the authoritative nameservers, and removes only its own TXT value", async () => {
    const provider = new Rfc2136Provider({ host: "127.0.0.2", port: knot.port }, key, cluster.clock);
    const name = "_acme-challenge.deep.down.corp.test";
    const records = ["one", "two"].map((value) => ({ type: "TXT" as const, name, value }));
    const servers = await findAuthoritativeServers(createResolver(knot.address), name, knot.port);
    for (const record of records) await provider.addRecord(record, signal);
    await provider.removeRecord({ type: "TXT", name, value: "one" }, signal);
    expect(await Promise.all(records.map((record) => isPublished(servers, record)))).toEqual([false, true]);
  });

  test("rejects a success response without a valid signature", async () => {
    const port = await freePort();
    // A header with one answer, and an empty SOA record for the root.
    const response = Buffer.from("0017" + "000080000000000100000000" + "0000060001000000000000", "hex");
    const server = createTcpServer((socket) =>
      socket
        .resume()
        .on("error", () => undefined)
        .end(response),
    );
    await once(server.listen(port, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const provider = new Rfc2136Provider({ host: "127.0.0.1", port }, key, cluster.clock);
    await expect(provider.addRecord({ type: "TXT", name: "a.corp.test", value: "x" }, signal)).rejects.toThrow(
      "no valid TSIG signature",
    );
  });
});

describe("Cloudflare", () => {
  const token = "cloudflare-api-token";
  const records = new Map<string, { id: string; name: string; content: string }>();
  let resolver: TestResolver;
  let port: number;
  let behavior: "normal" | "never-publishes" | "fails-to-delete";

  async function respond(request: IncomingMessage): Promise<readonly [status: number, result: unknown]> {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://localhost");
    const name = searchParams.get("name");
    if (request.headers.authorization !== `Bearer ${token}`) return [403, null];
    if (pathname === "/v4/zones") return [200, name === "corp.test" ? [{ id: "zone1" }] : []];
    if (!pathname.startsWith("/v4/zones/zone1/dns_records")) return [404, null];
    if (request.method === "GET") return [200, [...records.values()].filter((record) => record.name === name)];
    if (request.method === "DELETE")
      return behavior !== "fails-to-delete" && records.delete(pathname.split("/").at(-1) ?? "")
        ? [200, {}]
        : [500, null];
    const record = { ...((await json(request)) as { name: string; content: string }), id: randomUUID() };
    records.set(record.id, record);
    if (behavior !== "never-publishes")
      await resolver.manage("set-txt", { host: `${record.name}.`, value: JSON.parse(record.content) });
    return [200, record];
  }
  const api = createServer((request, response) => {
    void respond(request).then(([status, result]) => {
      const errors = status === 200 ? [] : [{ code: 1, message: "request failed" }];
      response.writeHead(status).end(JSON.stringify({ success: status === 200, errors, result }));
    });
  });

  beforeAll(async () => {
    [resolver, port] = [await startResolver(), await freePort()];
    ca = await startCa({ resolver: resolver.address, httpPort: await freePort() });
    await once(api.listen(port, "127.0.0.1"), "listening");
  });
  afterAll(() => Promise.all([ca.stop(), resolver.stop(), once(api.close(), "close")]));
  beforeEach(() => {
    behavior = "normal";
    records.clear();
    cluster = new CertificateCluster({ cloudflareApiUrl: `http://127.0.0.1:${port}/v4`, propagationTimeoutMs: 300 });
    cluster.createSecret("token", token);
    cluster.configure({ ...ca.settings, dnsProvider: "cloudflare", dnsSecret: "token", dnsResolver: resolver.address });
  });

  test("obtains a wildcard certificate without removing a DNS record that another client created", async () => {
    records.set("foreign", { id: "foreign", name: "_acme-challenge.shop.corp.test", content: '"other"' });
    cluster.deploy("web", "*.shop.corp.test");
    await cluster.settle();
    expectIssued("*.shop.corp.test");
    expect([...records.keys()]).toEqual(["foreign"]);
  });

  const delegate = (domain: string, target: string): Promise<void> =>
    resolver.manage("set-cname", { host: `_acme-challenge.${domain}.`, target: `${target}.` });

  test("obtains certificates for domains at another provider that share a CNAME target", async () => {
    const name = "_acme-challenge.shared.corp.test";
    records.set("foreign", { id: "foreign", name, content: '"other"' });
    for (const domain of ["one.test", "two.test"]) await delegate(domain, name);
    cluster.deploy("web", "*.one.test,*.two.test");
    await cluster.settle();
    expectIssued("*.one.test");
    expectIssued("*.two.test");
    expect([...records.keys()]).toEqual(["foreign"]);
  });

  test.each([
    ["apex", "corp.test"],
    ["dkim", "mail._domainkey.corp.test"],
    ["inner", "www._acme-challenge.corp.test"],
    ["query", "_acme-challenge.a&name=www.corp.test"],
  ])("creates no record at a CNAME target that is not a challenge name (%s)", async (label, target) => {
    behavior = "fails-to-delete";
    await delegate(`${label}.test`, target);
    cluster.deploy("web", `*.${label}.test`);
    await cluster.settle();
    const { failure, attempts } = cluster.getRow(`*.${label}.test`);
    expect(failure?.message).toMatch(/CNAME record (from|of) _acme-challenge/);
    expect(attempts?.map(({ kind }) => kind)).toEqual(["order"]);
    expect(records.size).toBe(0);
  });

  test("continues the order at the new target when a wrong CNAME record is corrected", async () => {
    await delegate("typo.test", "_acme-challenge.crop.test");
    cluster.deploy("web", "*.typo.test");
    await cluster.settle();
    const { failure } = cluster.getRow("*.typo.test");
    expect(failure?.message).toContain("_acme-challenge.crop.test (the CNAME target of _acme-challenge.typo.test)");
    await delegate("typo.test", "_acme-challenge.typo.corp.test");
    await cluster.settleAt(failure?.retryAt);
    expectIssued("*.typo.test");
    expect(ca.listOrders("*.typo.test")).toHaveLength(1);
    expect(records.size).toBe(0);
  });

  test("lists the required permissions when the API token is rejected", async () => {
    cluster.createSecret("revoked", "revoked-token-value");
    cluster.configure({ dnsSecret: "revoked" });
    cluster.deploy("web", "*.denied.corp.test");
    await cluster.settle();
    expect(cluster.getRow("*.denied.corp.test").failure?.message).toContain("DNS:Edit");
    expect(JSON.stringify([cluster.logs, ...cluster.state.certificates()])).not.toContain("revoked-token-value");
  });

  test("reports an error and removes the DNS record when the record does not propagate", async () => {
    behavior = "never-publishes";
    cluster.deploy("web", "*.hidden.corp.test");
    await cluster.settle();
    expect(cluster.getRow("*.hidden.corp.test").failure).toMatchObject({
      code: "dns-provider",
      message: expect.stringContaining("not visible"),
    });
    expect(records.size).toBe(0);
  });

  test("retries a failed TXT record removal after the service is removed", async () => {
    behavior = "fails-to-delete";
    cluster.deploy("web", "*.left.corp.test");
    await cluster.settle();
    expect(records.size).toBe(1);
    behavior = "normal";
    cluster.remove("web");
    await cluster.settleAt(cluster.clock.now() + dayMs / 2);
    expect(records.size).toBe(0);
    expectIssued("*.left.corp.test");
  });
});
