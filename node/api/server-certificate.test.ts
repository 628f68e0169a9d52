import type { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import tls from "node:tls";
import { afterEach, beforeEach, expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { sample } from "../../manager/api/test/fake-manager.ts";
import { createRoot, Issuer } from "../../manager/ca/io/certificate.ts";
import { dayMs } from "../../manager/ca/renewal.ts";
import { openTlsRequest, RemoteEndpoint, sha256 } from "./test/remote-endpoint.ts";

let endpoint: RemoteEndpoint;
beforeEach(async () => {
  endpoint = await RemoteEndpoint.start();
});
afterEach(() => endpoint.stop());

interface Connection {
  readonly socket: tls.TLSSocket;
  readonly certificate: X509Certificate;
}

async function openConnection(port: number, more: tls.ConnectionOptions = {}): Promise<Connection> {
  const socket = tls.connect({ host: "127.0.0.1", port, ca: endpoint.root.certificate, ...more });
  await once(socket, "secureConnect");
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) throw new Error("the server presented no certificate");
  return { socket, certificate };
}

test("issues a certificate for all of the host's names and addresses", async () => {
  const { certificate } = await openConnection(await endpoint.listen({}));
  for (const name of [hostname(), "localhost"]) expect(certificate.checkHost(name)).toBe(name);
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  for (const address of [...own.filter((one) => !one.startsWith("fe80")), "192.168.9.11", "::1"]) {
    expect(certificate.checkIP(address)).toBe(address);
  }
  expect(certificate.checkHost("example.com")).toBeUndefined();
});

test("serves an untrusted certificate before the node has joined a swarm, and logs the reason", async () => {
  const { credentials } = endpoint.node;
  endpoint.node.credentials = undefined;
  const port = await endpoint.listen({});
  for (let times = 0; times < 3; times += 1) {
    await expect(openConnection(port)).rejects.toThrow();
  }
  const warnings = endpoint.logged.filter((line) => line.includes("the API has no trusted certificate"));
  expect(warnings).toEqual([expect.stringContaining("this node is not part of a swarm: create or join a swarm")]);
  endpoint.node.credentials = credentials;
  await openConnection(port);
});

test("reissues the certificate for new addresses without closing open connections", async () => {
  const port = await endpoint.listen({});
  endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
  const before = await openConnection(port);
  endpoint.node.swarm = { ...endpoint.node.swarm, nodeAddress: "203.0.113.7" };
  endpoint.advanceOneSecond();
  const after = await openConnection(port);
  expect(before.certificate.checkIP("203.0.113.7")).toBeUndefined();
  expect(after.certificate.checkIP("203.0.113.7")).toBe("203.0.113.7");
  before.socket.write("GET /_ping HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer skein_1\r\n\r\n");
  expect(String((await once(before.socket, "data"))[0])).toContain("200 OK");
});

test("reuses the certificate until it is due for renewal, well before it expires", async () => {
  const port = await endpoint.listen({});
  const serial = async (days: number): Promise<string> => {
    endpoint.clock.now = () => realClock.now() + days * dayMs;
    endpoint.advanceOneSecond();
    return (await openConnection(port, { rejectUnauthorized: false })).certificate.serialNumber;
  };
  const first = await serial(0);
  expect(await serial(40)).toBe(first);
  const second = await serial(75);
  expect(second).not.toBe(first);
  expect(await serial(80)).toBe(second);
});

test("serves a certificate that existing clients still trust after a CA rotation", async () => {
  const port = await endpoint.listen({});
  const first = await openConnection(port);
  const next = createRoot(realClock.now(), realRandom);
  const successor = new Issuer(endpoint.root).signRoot(next.certificate, realRandom);
  const formerRoots = [{ certificate: endpoint.root.certificate, successor }];
  endpoint.base.manager.put("cluster", { ...sample.cluster(), rootCa: next, formerRoots });
  endpoint.advanceOneSecond();
  const second = await openConnection(port);
  expect(second.certificate.serialNumber).not.toBe(first.certificate.serialNumber);
  await openConnection(port, { ca: next.certificate });
});

test("keeps the previous certificate while a new certificate cannot be signed", async () => {
  const port = await endpoint.listen({});
  const first = await openConnection(port);
  const rootCa = { certificate: endpoint.root.certificate, key: "" };
  endpoint.base.manager.put("cluster", { ...sample.cluster(), rootCa });
  endpoint.node.swarm = { ...endpoint.node.swarm, nodeAddress: "203.0.113.7" };
  endpoint.advanceOneSecond();
  expect((await openConnection(port)).certificate.serialNumber).toBe(first.certificate.serialNumber);
  expect(endpoint.logged.join("")).toContain("failed to renew the API certificate; keeping the current certificate");
});

test("responds with 401 when the node has no cluster state to verify access", async () => {
  endpoint.node.rows = undefined;
  const port = await endpoint.listen({});
  await expect(openConnection(port)).rejects.toThrow();
  const reply = await openTlsRequest({ port, rejectUnauthorized: false, path: "/services" });
  expect(reply.statusCode).toBe(401);
});

test("uses the certificate from --tlscert and --tlskey", async () => {
  const [own, other] = [endpoint.client("server"), endpoint.client("other")];
  const port = await endpoint.listen({ server: { certificate: own.cert, key: own.key } });
  const { certificate } = await openConnection(port, {
    ca: readFileSync(own.cert),
    checkServerIdentity: () => undefined,
  });
  expect(certificate.subject).toBe("CN=server");
  const wrong = [
    [{ server: { certificate: own.cert, key: other.key } }, "the key does not match the certificate in"],
    [{ server: { certificate: "/none.pem", key: own.key } }, "/none.pem: ENOENT"],
    [{ clientCa: own.key }, "the file contains no PEM certificate"],
  ] as const;
  for (const [files, reason] of wrong) await expect(endpoint.listen(files)).rejects.toThrow(reason);
});
