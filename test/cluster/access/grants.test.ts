import { once } from "node:events";
import tls from "node:tls";
import { afterEach, expect, test } from "vitest";
import { openTlsRequest, sha256 } from "../../../node/api/test/remote-endpoint.ts";
import { type TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { useTestCluster } from "../harness/hooks.ts";
import { startSwarm, trustRoot } from "../harness/rotation.ts";
import { serveOverTcp, type TcpApi } from "../harness/serve-over-tcp.ts";

let cluster: TestCluster;
useTestCluster((fresh) => {
  cluster = fresh;
});
const apis: TcpApi[] = [];
afterEach(async () => {
  for (const api of apis.splice(0)) await api.close();
});

/** Serves the node's API over TLS, and returns the port. */
async function serveOverTls(testNode: TestNode): Promise<number> {
  const api = await serveOverTcp(cluster, testNode);
  apis.push(api);
  return api.port;
}

async function grant({ node }: TestNode, token: string): Promise<void> {
  const signal = AbortSignal.timeout(15_000);
  const access = await node.access(signal);
  if (access.kind !== "leader") throw new Error("expected the first manager to be the leader");
  const row = { name: "ci", role: "view", credential: { kind: "token", digest: sha256(token) } } as const;
  await access.manager.submit({ kind: "putGrant", grant: row }, signal);
}

test("applies a new or revoked access grant on every manager immediately", async () => {
  const first = await cluster.start("m1");
  await first.request("POST", "/swarm/init", {});
  const { JoinTokens, TLSInfo } = (await first.request("GET", "/swarm")).body;
  const others = await Promise.all(["m2", "m3"].map((name) => cluster.start(name)));
  for (const other of others) {
    const join = { RemoteAddrs: [first.address], JoinToken: JoinTokens.Manager };
    expect((await other.request("POST", "/swarm/join", join)).status).toBe(200);
  }
  const ports = await Promise.all([first, ...others].map(serveOverTls));
  const connected = async (port: number, token: string): Promise<{ head: string; closed: Promise<unknown> }> => {
    const socket = tls.connect({ host: "127.0.0.1", port, ca: TLSInfo.TrustRoot }).on("error", () => undefined);
    socket.write(`GET /services HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${token}\r\n\r\n`);
    const closed = once(socket, "close");
    return { head: String((await once(socket, "data"))[0]).slice(0, 12), closed };
  };
  const heads = async (token: string) =>
    (await Promise.all(ports.map((port) => connected(port, token)))).map(({ head }) => head);
  await grant(first, "skein_1");
  const before = await Promise.all(ports.map((port) => connected(port, "skein_1")));
  expect(before.map(({ head }) => head)).toEqual(ports.map(() => "HTTP/1.1 200"));
  await grant(first, "skein_2");
  await Promise.all(before.map(({ closed }) => closed));
  expect(await heads("skein_1")).toEqual(ports.map(() => "HTTP/1.1 401"));
  expect(await heads("skein_2")).toEqual(ports.map(() => "HTTP/1.1 200"));
});

test("records requests that a follower denied in the audit log", async () => {
  const [leader, follower] = (await startSwarm(cluster, 2, 0)) as [TestNode, TestNode];
  await grant(leader, "skein_1");
  const to = {
    port: await serveOverTls(follower),
    ca: await trustRoot(leader),
    headers: { authorization: "Bearer skein_1" },
  };
  for (const path of ["/v1.44/services/web", "/services/web", "/images/redis?force=1"]) {
    expect((await openTlsRequest({ ...to, method: "DELETE", path })).resume().statusCode).toBe(403);
  }
  const listed = async () => (await leader.request("GET", "/skein/v1/audit?by=ci")).body;
  await until("both lines", async () => (await listed()).length === 2);
  expect(await listed()).toMatchObject([
    { Asked: "DELETE /services/web", From: "127.0.0.1", Count: 2, Error: expect.stringContaining("deploy role") },
    { Asked: "DELETE /images/redis", Count: 1, Error: expect.stringContaining("admin role") },
  ]);
  expect((await leader.request("POST", "/skein/v1/audit/refusals", [])).status).toBe(404);
});
