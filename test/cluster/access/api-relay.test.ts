import { once } from "node:events";
import tls, { type TLSSocket } from "node:tls";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { maxApiRelays } from "../../../manager/io/rpc/api-relay.ts";
import { asId } from "../../../model/shared/id.ts";
import { type ApiRelayTarget, openApiRelay } from "../../../node/api/relay-client.ts";
import { TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { joinSwarm, startSwarm } from "../harness/rotation.ts";

const cluster = new TestCluster();
const subject = { names: ["public.example"], addresses: ["203.0.113.7"] };
const relays: TLSSocket[] = [];
let manager: TestNode;
let target: ApiRelayTarget;

beforeAll(async () => {
  const [first, worker] = (await startSwarm(cluster, 1, 1)) as [TestNode, TestNode];
  manager = first;
  target = worker.node.apiRelayTarget as ApiRelayTarget;
});
afterEach(() => {
  for (const relay of relays.splice(0)) relay.destroy();
});
afterAll(() => cluster.close());

async function open(changes: Partial<ApiRelayTarget> = {}): Promise<TLSSocket | undefined> {
  const relay = await openApiRelay({ ...target, ...changes }, subject);
  if (relay !== undefined) relays.push(relay);
  return relay;
}

async function fetchRelayCertificateNames(changes: Partial<ApiRelayTarget>): Promise<string | undefined> {
  const socket = await until("a relay", () => open(changes));
  const client = tls.connect({ socket, ca: target.credentials.root, checkServerIdentity: () => undefined });
  await once(client, "secureConnect");
  return client.getPeerX509Certificate()?.subjectAltName;
}

test("includes the public DNS name and IP address in an API relay certificate only if the node is authenticated", async () => {
  expect(await fetchRelayCertificateNames({})).toBe("DNS:public.example, IP Address:203.0.113.7");
  const anonymous = await fetchRelayCertificateNames({ credentials: { root: target.credentials.root } });
  expect(anonymous).toContain("127.0.0.1");
  expect(anonymous).not.toMatch(/public\.example|203\.0\.113\.7/);
});

test("rejects an API relay request with an unknown node or `reason`", async () => {
  expect(await open({ nodeId: asId("unknown") })).toBeUndefined();
  expect(await open({ reason: "constructor" as ApiRelayTarget["reason"] })).toBeUndefined();
});

test("still lets nodes join when the API relay limit is reached", async () => {
  await until("the limit to be reached", async () => {
    await open();
    return relays.length === maxApiRelays;
  });
  expect(await open()).toBeUndefined();
  const { Worker } = (await manager.request("GET", "/swarm")).body.JoinTokens;
  await joinSwarm(await cluster.start("w2"), manager, Worker);
});
