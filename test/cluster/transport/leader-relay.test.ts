import { randomBytes } from "node:crypto";
import { once } from "node:events";
import net, { connect, createServer, type Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { callOnce } from "../../../manager/io/rpc/calls.ts";
import { createAnonymousChannel } from "../../../manager/io/rpc/trust.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { formatRelayedAddress } from "../../../proto/leader-relay.ts";
import { authority } from "../../../proto/rpc.ts";
import { Channels } from "../../../worker/io/session/channels.ts";
import { freePort, TestCluster, type TestNode, until } from "../harness/cluster.ts";
import { createService, untilRunning } from "../harness/slow-link.ts";

/* The worker's direct link to the leader silently stops delivering data. Its link to the follower keeps working. */

const cluster = new TestCluster();
const { signal } = new AbortController();
const sockets: Socket[] = [];
let isCut = false;
let leader: TestNode;
let follower: TestNode;
let worker: TestNode;

const link = createServer((near) => {
  sockets.push(near.on("error", () => near.destroy()));
  if (isCut) return;
  const far = connect({ host: "127.0.0.1", port: Number(leader.address.split(":")[1]), localAddress: "127.0.0.9" });
  sockets.push(far.on("error", () => far.destroy()));
  near.pipe(far).pipe(near);
});

const getWorkerId = (): NodeId => assertPresent(worker.node.state().nodeId, "the node ID");
const getStatus = async (): Promise<Record<string, string>> =>
  (await leader.request("GET", `/nodes/${getWorkerId()}`)).body.Status;

beforeAll(async () => {
  const getTopics = assertPresent(Object.getOwnPropertyDescriptor(Channels.prototype, "topics")?.get, "the getter");
  vi.spyOn(Channels.prototype, "topics", "get").mockImplementation(function (this: Channels) {
    this.register({ echo: (_request, stream) => pipeline(stream, stream) });
    return getTopics.call(this);
  });
  [leader, follower, worker] = [await cluster.start("m1"), await cluster.start("m2"), await cluster.start("w1")];
  await leader.request("POST", "/swarm/init", { Availability: "drain" });
  const { JoinTokens } = (await leader.request("GET", "/swarm")).body;
  const RemoteAddrs = [leader.address];
  await follower.request("POST", "/swarm/join", { RemoteAddrs, JoinToken: JoinTokens.Manager, Availability: "drain" });
  const port = await freePort();
  await once(link.listen(port, "127.0.0.1"), "listening");
  // grpc-js opens its connections with this function. The follower's relay imports it by name, and is not affected.
  vi.spyOn(net, "connect").mockImplementation((...values: unknown[]) => {
    const [target, onConnect] = values as [net.TcpNetConnectOpts, () => void];
    return connect(`${target.host}:${target.port}` === leader.address ? { ...target, port } : target, onConnect);
  });
  await worker.request("POST", "/swarm/join", { RemoteAddrs, JoinToken: JoinTokens.Worker });
  await createService(leader, "before");
  await untilRunning(worker, "before");
  isCut = true;
  for (const socket of sockets) socket.unpipe();
  await until("a relayed session", async () => (await getStatus())["Message"]?.includes(follower.address));
});

afterAll(async () => {
  vi.restoreAllMocks();
  link.close();
  for (const socket of sockets) socket.destroy();
  await cluster.close();
});

test("a relayed worker is ready, keeps its address and receives tasks", async () => {
  expect(await getStatus()).toMatchObject({ State: "ready", Addr: "127.0.0.9" });
  await createService(leader, "after");
  await untilRunning(worker, "after");
});

test("relays a node channel without losing data", async () => {
  const { manager } = assertPresent(leader.node.presumedLeader(), "the leader");
  const stream = await manager.openChannel(getWorkerId(), { kind: "echo", body: {} }, signal);
  const data = randomBytes(4 * 1024 * 1024);
  expect((await buffer(stream.end(data))).equals(data)).toBe(true);
});

test("does not relay a caller without a node certificate", async () => {
  const credentials = createAnonymousChannel((await leader.request("GET", "/swarm")).body.TLSInfo.TrustRoot);
  const call = (address: string): Promise<unknown> => callOnce(authority.getRoot, {}, { address, credentials, signal });
  await expect(call(follower.address)).resolves.toHaveProperty("certificate");
  await expect(call(formatRelayedAddress(leader.address, follower.address))).rejects.toThrow("UNAVAILABLE");
});
