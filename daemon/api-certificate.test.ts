import type { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import tls from "node:tls";
import { afterEach, beforeEach, expect, test } from "vitest";
import { realClock, realRandom } from "../base/io/real.ts";
import { sample } from "../manager/api/test/fake-manager.ts";
import { createRoot, Issuer } from "../manager/ca/io/certificate.ts";
import { dayMs } from "../manager/ca/renewal.ts";
import { openSecurely, RemoteEndpoint, sha256 } from "./test/remote-endpoint.ts";

let endpoint: RemoteEndpoint;
beforeEach(async () => {
  endpoint = await RemoteEndpoint.start();
});
afterEach(() => endpoint.stop());

interface Connection {
  readonly socket: tls.TLSSocket;
  readonly certificate: X509Certificate;
}

async function connected(port: number, more: tls.ConnectionOptions = {}): Promise<Connection> {
  const socket = tls.connect({ host: "127.0.0.1", port, ca: endpoint.root.certificate, ...more });
  await once(socket, "secureConnect");
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) throw new Error("the server shows no certificate");
  return { socket, certificate };
}

test("the swarm's CA certifies all names and addresses of the machine", async () => {
  const { certificate } = await connected(await endpoint.listen({}));
  for (const name of [hostname(), "localhost"]) expect(certificate.checkHost(name)).toBe(name);
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));
  for (const address of [...own.filter((one) => !one.startsWith("fe80")), "192.168.9.11", "::1"]) {
    expect(certificate.checkIP(address)).toBe(address);
  }
  expect(certificate.checkHost("example.com")).toBeUndefined();
});

test("before the node is in a swarm, its certificate is not trusted, and the log says why; then it is", async () => {
  const { credentials } = endpoint.node;
  endpoint.node.credentials = undefined;
  const port = await endpoint.listen({});
  for (let times = 0; times < 3; times += 1) {
    await expect(connected(port)).rejects.toThrow();
  }
  const refusals = endpoint.logged.filter((line) => line.includes("the API has no trusted certificate"));
  expect(refusals).toEqual([expect.stringContaining("this node is in no swarm: create or join one")]);
  endpoint.node.credentials = credentials;
  await connected(port);
});

test("new addresses get into a new certificate, and open connections stay", async () => {
  const port = await endpoint.listen({});
  endpoint.grant("ci", { kind: "token", digest: sha256("skein_1") });
  const before = await connected(port);
  endpoint.node.swarm = { ...endpoint.node.swarm, nodeAddress: "203.0.113.7" };
  endpoint.letSecondPass();
  const after = await connected(port);
  expect(before.certificate.checkIP("203.0.113.7")).toBeUndefined();
  expect(after.certificate.checkIP("203.0.113.7")).toBe("203.0.113.7");
  before.socket.write("GET /_ping HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer skein_1\r\n\r\n");
  expect(String((await once(before.socket, "data"))[0])).toContain("200 OK");
});

test("a certificate is renewed long before it expires, and else stays the same", async () => {
  const port = await endpoint.listen({});
  const serial = async (days: number): Promise<string> => {
    endpoint.clock.now = () => realClock.now() + days * dayMs;
    endpoint.letSecondPass();
    return (await connected(port, { rejectUnauthorized: false })).certificate.serialNumber;
  };
  const first = await serial(0);
  expect(await serial(40)).toBe(first);
  const second = await serial(75);
  expect(second).not.toBe(first);
  expect(await serial(80)).toBe(second);
});

test("clients that trust a former root accept the server after the root has changed", async () => {
  const port = await endpoint.listen({});
  const first = await connected(port);
  const next = createRoot(realClock.now(), realRandom);
  const successor = new Issuer(endpoint.root).signRoot(next.certificate, realRandom);
  const formerRoots = [{ certificate: endpoint.root.certificate, successor }];
  endpoint.base.manager.put("cluster", { ...sample.cluster(), rootCa: next, formerRoots });
  endpoint.letSecondPass();
  const second = await connected(port);
  expect(second.certificate.serialNumber).not.toBe(first.certificate.serialNumber);
  await connected(port, { ca: next.certificate });
});

test("while nobody signs a new certificate, the former one is used", async () => {
  const port = await endpoint.listen({});
  const first = await connected(port);
  const rootCa = { certificate: endpoint.root.certificate, key: "" };
  endpoint.base.manager.put("cluster", { ...sample.cluster(), rootCa });
  endpoint.node.swarm = { ...endpoint.node.swarm, nodeAddress: "203.0.113.7" };
  endpoint.letSecondPass();
  expect((await connected(port)).certificate.serialNumber).toBe(first.certificate.serialNumber);
  expect(endpoint.logged.join("")).toContain("the API keeps its former certificate for now");
});

test("a node without the cluster state serves clients that skip verification when it reaches no manager", async () => {
  endpoint.node.rows = undefined;
  const port = await endpoint.listen({});
  await expect(connected(port)).rejects.toThrow();
  const reply = await openSecurely({ port, rejectUnauthorized: false, path: "/services" });
  expect(reply.statusCode).toBe(401);
});

test("--tlscert and --tlskey name the server's own certificate", async () => {
  const [own, other] = [endpoint.client("server"), endpoint.client("other")];
  const port = await endpoint.listen({ server: { certificate: own.cert, key: own.key } });
  const { certificate } = await connected(port, { ca: readFileSync(own.cert), checkServerIdentity: () => undefined });
  expect(certificate.subject).toBe("CN=server");
  const wrong = [
    [{ server: { certificate: own.cert, key: other.key } }, "is not the private key of the certificate in"],
    [{ server: { certificate: "/none.pem", key: own.key } }, "/none.pem cannot be used for TLS: ENOENT"],
    [{ clientCa: own.key }, "there is no certificate (PEM) in it"],
  ] as const;
  for (const [files, reason] of wrong) await expect(endpoint.listen(files)).rejects.toThrow(reason);
});
