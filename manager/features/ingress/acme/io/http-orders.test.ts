import { createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { networkInterfaces } from "node:os";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { unpackFromSuite } from "../../../../../deploy/setup/debian-suite.ts";
import { freePort } from "../../../../../raft/test/free-port.ts";
import { testsOtherVersions } from "../../../../../test/runner/host.ts";
import { probeDelayMs } from "../backoff.ts";
import { dayMs, hourMs } from "../state.ts";
import { getRenewalId } from "./certificates.ts";
import { CertificateCluster } from "./test/certificate-cluster.ts";
import { type CaOptions, type Reply, startCa, startResolver, type TestCa, type TestResolver } from "./test/servers.ts";

let resolver: TestResolver;
let ca: TestCa;
let httpPort: number;
let cluster: CertificateCluster;
let closePort: () => void;
let host: string;
let hostCount = 0;

beforeAll(async () => {
  [resolver, httpPort] = [await startResolver(), await freePort()];
  ca = await startCa({ resolver: resolver.address, httpPort });
});
afterAll(() => Promise.all([ca.stop(), resolver.stop()]));

beforeEach(async () => {
  cluster = new CertificateCluster({ challengePort: httpPort, proxyTimeoutMs: 200 });
  cluster.configure({ ...ca.settings, dnsResolver: resolver.address });
  closePort = await cluster.serveChallenges("127.0.0.1", httpPort);
  host = await createHost();
});
afterEach(() => {
  cluster.stopLeader();
  closePort();
  ca.intercept = undefined;
});

async function createHost(address = "127.0.0.1"): Promise<string> {
  const name = `site${++hostCount}.corp.test`;
  await pointTo(name, address);
  return name;
}

async function pointTo(name: string, address: string): Promise<void> {
  await resolver.manage("clear-a", { host: name });
  if (address !== "") await resolver.manage("add-a", { host: name, addresses: [address] });
}

async function useOtherCa(options: Partial<CaOptions> = {}): Promise<TestCa> {
  const other = await startCa({ resolver: resolver.address, httpPort, ...options });
  onTestFinished(() => other.stop());
  cluster.configure(other.settings);
  return other;
}

async function deploy(name = host): Promise<void> {
  cluster.deploy(name.replaceAll(".", "-"), name);
  await cluster.settle();
}

function expectIssued(name = host): { chain: string; notBefore: number; notAfter: number } {
  const { issued, failure, order, backoff } = cluster.getRow(name);
  expect({ failure, order, backoff }).toEqual({});
  if (issued === undefined) throw new Error(`${name} has no certificate`);
  const leaf = new X509Certificate(issued.chain);
  expect(leaf.subjectAltName).toBe(`DNS:${name}`);
  expect(leaf.checkPrivateKey(createPrivateKey(issued.key))).toBe(true);
  return issued;
}

const problem = (status: number, type: string, headers = {}): Reply => ({
  status,
  headers,
  body: JSON.stringify({ type: `urn:ietf:params:acme:error:${type}`, detail: "details\nfrom the CA" }),
});
const retry = (): Promise<void> => cluster.settleAt(cluster.getRow(host).failure?.retryAt);

describe("orders", () => {
  test("places only one certificate order when a service is repeatedly deployed and removed", async () => {
    for (let round = 0; round < 10; round += 1) {
      await deploy();
      cluster.remove(host.replaceAll(".", "-"));
      await cluster.settle();
    }
    expectIssued();
    expect(ca.listOrders(host)).toHaveLength(1);
    expect(cluster.getRow(host).attempts?.map(({ kind }) => kind)).toEqual(["order", "issuance"]);
    expect(cluster.getRow(host).attempts?.[0].owner).toBe(`service ${host.replaceAll(".", "-")}`);
    expect(cluster.logs.join()).not.toContain("PRIVATE KEY");
  });

  test("obtains all certificates when the CA rejects a quarter of the nonces", async () => {
    const strict = await useOtherCa({ rejectedNoncePercent: 25 });
    const hosts = await Promise.all(Array.from({ length: 18 }, () => createHost()));
    cluster.deploy("many", hosts.join());
    await cluster.settle();
    for (const name of hosts) expectIssued(name);
    expect(hosts.map((name) => strict.listOrders(name).length)).toEqual(hosts.map(() => 1));
    expect(strict.exchanges.some(({ response }) => response.body.includes("badNonce"))).toBe(true);
  });

  test("places only one order when the leader changes", async () => {
    await deploy(); // Creates the account key.
    let step = 0;
    for (let isInterrupted = true; isInterrupted; step += 1) {
      const name = await createHost();
      let remaining = step;
      const countDown = (): void => {
        if (remaining-- === 0) cluster.stopLeader();
      };
      cluster.stopLeader();
      cluster.onCommit = countDown;
      ca.intercept = (_path, forward) => forward().finally(countDown);
      await deploy(name);
      isInterrupted = remaining < 0;
      await cluster.settle();
      expectIssued(name);
      expect(ca.listOrders(name), `step ${step}`).toHaveLength(1);
    }
    expect(step).toBeGreaterThan(20);
  }, 240_000);

  test("resumes the same order after the Retry-After delay of a server error", async () => {
    ca.intercept = async (path, forward) =>
      path.startsWith("/finalize") ? problem(503, "serverInternal", { "retry-after": "120" }) : forward();
    await deploy();
    const { at = 0, retryAt } = cluster.getRow(host).failure ?? {};
    expect(retryAt).toBe(at + 120_000);
    ca.intercept = undefined;
    await retry();
    expectIssued();
    expect(ca.listOrders(host)).toHaveLength(1);
  });

  test("places a new order when the CA has deleted the pending order", async () => {
    ca.intercept = async (path, forward) => (path.startsWith("/authZ") ? problem(500, "serverInternal") : forward());
    await deploy();
    ca.intercept = async (path, forward) => (path.startsWith("/my-order") ? problem(404, "malformed") : forward());
    await retry();
    ca.intercept = undefined;
    await retry();
    expectIssued();
    expect(ca.listOrders(host)).toHaveLength(2);
  });

  test("rejects an issued certificate that does not match the private key", async () => {
    await deploy(await createHost());
    const [{ issued } = {}] = cluster.state.certificates();
    ca.intercept = async (path, forward) =>
      path.startsWith("/certZ") ? { status: 200, body: issued?.chain ?? "" } : forward();
    await deploy();
    expect(cluster.getRow(host).issued).toBeUndefined();
    expect(cluster.getRow(host).failure?.message).toContain("does not match");
  });

  test("replaces the certificate when the ACME directory URL changes", async () => {
    await deploy();
    const first = expectIssued();
    const production = await useOtherCa();
    await cluster.settle();
    expect(new X509Certificate(expectIssued().chain).issuer).not.toBe(new X509Certificate(first.chain).issuer);
    expect(production.listOrders(host)).toHaveLength(1);
  });

  test("does not contact the CA while a restored cluster is suspended", async () => {
    const requests = ca.exchanges.length;
    cluster.put("cluster", { id: "c", spec: { Name: "default" }, schedulesSuspendedAt: 1 });
    await deploy();
    expect(cluster.getRow(host).failure?.message).toContain("skein swarm resume");
    expect(ca.exchanges).toHaveLength(requests);
    cluster.put("cluster", { id: "c", spec: { Name: "default" } });
    await cluster.settle();
    expectIssued();
  });

  test("requests validation only after every ready ingress node has reported the account thumbprint", async () => {
    closePort();
    cluster = new CertificateCluster({ challengePort: httpPort });
    cluster.configure({ ...ca.settings, dnsResolver: resolver.address });
    closePort = await cluster.serveChallenges("127.0.0.1", httpPort);
    cluster.addNode("slow");
    cluster.addNode("failed", "down");
    const { queryProxy } = cluster;
    const requests = ca.exchanges.length;
    const seen: (readonly [string, number])[] = [];
    cluster.queryProxy = async (node, signal) => {
      seen.push([node, ca.exchanges.length - requests]);
      return node === "slow" && seen.length < 4 ? {} : queryProxy(node, signal);
    };
    await deploy();
    expectIssued();
    expect(seen).toEqual(["one", "slow", "slow", "slow"].map((node) => [node, 0]));
  });

  test("places the order after a timeout when a proxy stays broken", async () => {
    cluster.addNode("broken");
    const { queryProxy } = cluster;
    cluster.queryProxy = (node, signal) =>
      node === "broken" ? Promise.reject(new Error("down")) : queryProxy(node, signal);
    await deploy();
    expectIssued();
  });
});

describe("accounts", () => {
  test("requires an external account binding when the CA demands it", async () => {
    const hmacKey = Buffer.alloc(32, 0xfb).toString("base64url");
    await useOtherCa({
      configuration: { externalAccountBindingRequired: true, externalAccountMACKeys: { team: hmacKey } },
    });
    await deploy();
    expect(cluster.getRow(host).failure?.message).toContain("--acme-eab-key-id");
    cluster.createSecret("eab", `${hmacKey}\n`);
    cluster.configure({ acmeEabKeyId: "team", acmeEabSecret: "eab" });
    await cluster.settle();
    expectIssued();
  });

  test("updates the contact address of an existing account", async () => {
    await deploy();
    cluster.configure({ acmeEmail: "ops@corp.test" });
    await deploy(await createHost());
    const update = ca.exchanges.findLast(({ path }) => path.startsWith("/my-account"));
    expect(JSON.parse(update?.response.body ?? "{}").contact).toEqual(["mailto:ops@corp.test"]);
  });

  test("does not trust a private CA whose root certificate is not configured", async () => {
    cluster.configure({ acmeCa: "" });
    await deploy();
    expect(cluster.getRow(host).failure?.message).toContain("--acme-ca");
    expect(ca.listOrders(host)).toEqual([]);
  });
});

describe("renewal", () => {
  test("renews at two thirds of the certificate's lifetime by default", async () => {
    ca.intercept = async (path, forward) => {
      const reply = await forward();
      return path === "/dir"
        ? { ...reply, body: JSON.stringify({ ...JSON.parse(reply.body), renewalInfo: undefined }) }
        : reply;
    };
    await deploy();
    const first = expectIssued();
    const due = first.notBefore + ((first.notAfter - first.notBefore) * 2) / 3;
    await cluster.settleAt(due - hourMs);
    expect(expectIssued()).toEqual(first);
    await cluster.settleAt(due);
    expect(new X509Certificate(expectIssued().chain).publicKey.equals(new X509Certificate(first.chain).publicKey)).toBe(
      false,
    );
    expect(ca.listOrders(host).map(({ payload }) => payload?.["replaces"])).toEqual([undefined, undefined]);
  });

  test("renews early when the CA moves the renewal window", async () => {
    let [start, rejectsNextOrder] = [Date.now() + 30 * dayMs, false];
    ca.intercept = async (path, forward) => {
      const suggestedWindow = { start: new Date(start), end: new Date(start + 1000) };
      if (path.startsWith("/ari/"))
        return { status: 200, headers: { "retry-after": "7200" }, body: JSON.stringify({ suggestedWindow }) };
      if (path === "/order-plz" && rejectsNextOrder) {
        rejectsNextOrder = false;
        return problem(409, "alreadyReplaced");
      }
      const reply = await forward();
      const renewalInfo = ca.settings.acmeDirectory.replace("/dir", "/ari");
      return path === "/dir" ? { ...reply, body: JSON.stringify({ ...JSON.parse(reply.body), renewalInfo }) } : reply;
    };
    await deploy();
    const first = expectIssued();
    const { checkedAt = 0, checkAt } = cluster.getRow(host).renewal ?? {};
    expect(checkAt).toBe(checkedAt + 2 * hourMs);
    [start, rejectsNextOrder] = [Date.now() - dayMs, true];
    await cluster.settleAt(checkAt);
    expect(expectIssued().chain).not.toBe(first.chain);
    const requests = ca.exchanges.filter(({ path }) => path === "/order-plz").slice(-2);
    expect(requests.map(({ payload }) => payload?.["replaces"])).toEqual([getRenewalId(first.chain), undefined]);
    expect(ca.listOrders(host)).toHaveLength(2);
  });

  if (testsOtherVersions)
    test("renews within the RFC 9773 renewal window reported by Pebble", async () => {
      const newer = await useOtherCa({ command: `${await unpackFromSuite("sid", ["pebble"])}/usr/bin/pebble` });
      await deploy();
      const first = expectIssued();
      await cluster.settleAt(cluster.getRow(host).renewal?.window?.renewAt);
      expect(expectIssued().chain).not.toBe(first.chain);
      const accepted = newer.listOrders(host).map(({ payload }) => payload?.["replaces"]);
      expect(accepted).toEqual([undefined, expect.stringMatching(/^[\w-]+\.[\w-]+$/)]);
    }, 240_000);
});

describe("diagnoses", () => {
  async function startOtherServer(address: string): Promise<void> {
    const server = createServer((_request, response) => response.writeHead(404).end());
    await once(server.listen(httpPort, address), "listening");
    onTestFinished(() => server.close().closeAllConnections());
  }

  const faults = {
    "no-record": () => pointTo(host, ""),
    "wrong-a-record": () => startOtherServer("127.0.0.3").then(() => pointTo(host, "127.0.0.3")),
    "port-closed": async () => closePort(),
  };

  test.each(Object.entries(faults))(
    "reports the diagnosis %s both before and after the order fails, and recovers once the cause is fixed",
    async (code, inject) => {
      await inject();
      await deploy();
      expect(cluster.getRow(host).failure?.code).toBe(code);
      await retry();
      expect(ca.listOrders(host)).toEqual([]);
      await cluster.settleAt(cluster.clock.now() + probeDelayMs);
      expect(ca.listOrders(host)).toHaveLength(1);
      expect(cluster.getRow(host).failure).toMatchObject({ code, message: expect.stringContaining("the CA reported") });
      await retry();
      expect(ca.listOrders(host)).toHaveLength(1);
      closePort();
      closePort = await cluster.serveChallenges("127.0.0.1", httpPort);
      await pointTo(host, "127.0.0.1");
      await retry();
      expectIssued();
    },
  );

  const hasIpv6 = Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === "::1"));
  test.runIf(hasIpv6)("reports a stale AAAA record when only the A record is correct", async () => {
    await startOtherServer("::1");
    await resolver.manage("add-aaaa", { host, addresses: ["::1"] });
    await deploy();
    expect(cluster.getRow(host).failure).toMatchObject({
      code: "stale-aaaa-record",
      message: expect.stringContaining("::1"),
    });
  });

  test("obtains the certificate when only the reachability probe fails", async () => {
    const inside = await startResolver("127.0.0.4");
    onTestFinished(() => inside.stop());
    cluster.configure({ dnsResolver: inside.address });
    await deploy();
    expect(cluster.getRow(host).issued).toBeUndefined();
    await cluster.settleAt(cluster.clock.now() + probeDelayMs);
    expectIssued();
  });

  test("diagnoses a closed port from the CA error when Skein can connect but the CA cannot", async () => {
    await useOtherCa({ httpPort: await freePort() });
    await deploy();
    expect(cluster.getRow(host).failure?.code).toBe("port-closed");
  });

  test("does not contact the CA when no proxy is running", async () => {
    const requests = ca.exchanges.length;
    cluster.queryProxy = async () => ({ routes: {} });
    await deploy();
    await cluster.settleAt(cluster.clock.now() + dayMs);
    expect(cluster.getRow(host).failure?.message).toContain("no ingress node");
    expect(ca.exchanges).toHaveLength(requests);
  });

  test("honors the Retry-After delay of a rate limit even if the leader or the settings change", async () => {
    ca.intercept = async (path, forward) =>
      path === "/order-plz" ? problem(429, "rateLimited", { "retry-after": "86400" }) : forward();
    await deploy();
    const { failure } = cluster.getRow(host);
    expect(failure).toMatchObject({ code: "rate-limited", retryAt: (failure?.at ?? 0) + dayMs });
    expect(failure?.message).toContain("details from the CA");
    ca.intercept = undefined;
    cluster.stopLeader();
    cluster.configure({ acmeEmail: "ops@corp.test" });
    await cluster.settleAt(cluster.clock.now() + 23 * hourMs);
    expect(ca.listOrders(host)).toEqual([]);
    await retry();
    expectIssued();
  });

  test("limits failed validations to four per hour", async () => {
    const blocked = await useOtherCa({ httpPort: await freePort() });
    for (let round = 0; round < 12; round += 1) {
      cluster.deploy("web", host);
      cluster.configure({ acmeEmail: `ops${round}@corp.test` });
      await cluster.settleAt(cluster.clock.now() + 4 * 60_000);
      cluster.remove("web");
      await cluster.settle();
      cluster.stopLeader();
    }
    expect(blocked.listOrders(host)).toHaveLength(4);
    expect(cluster.getRow(host).failure?.code).toBe("port-closed");
  });
});

describe("other CAs", () => {
  test("registers when the CA rejects the account lookup because it has no external account binding", async () => {
    let requests = 0;
    ca.intercept = async (path, forward) =>
      path === "/sign-me-up" && ++requests === 1 ? problem(400, "externalAccountRequired") : forward();
    await deploy();
    expectIssued();
  });

  test("reports a failed validation that leaves the authorization pending, and continues the same order", async () => {
    ca.intercept = async (path, forward) => {
      if (path.startsWith("/chalZ/")) return { status: 200, body: "{}" };
      const reply = await forward();
      if (!path.startsWith("/authZ/")) return reply;
      const { challenges, ...authorization } = JSON.parse(reply.body);
      const error = { type: "urn:ietf:params:acme:error:connection", detail: "no route" };
      const failed = challenges.map((challenge: object) => ({ ...challenge, error }));
      return { ...reply, body: JSON.stringify({ ...authorization, challenges: failed }) };
    };
    await deploy();
    expect(cluster.getRow(host).failure).toMatchObject({
      code: "port-closed",
      message: expect.stringContaining("no route"),
    });
    ca.intercept = undefined;
    await retry();
    expectIssued();
    expect(ca.listOrders(host)).toHaveLength(1);
  });
});
