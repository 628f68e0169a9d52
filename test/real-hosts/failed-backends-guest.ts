import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { release } from "node:os";
import { run } from "../../deploy/tools/command.ts";
import { until } from "../../deploy/tools/until.ts";
import { asId } from "../../model/shared/id.ts";
import type { DesiredDataPlane } from "../../overlay-net/desired-state.ts";
import { openBoundSocket, runInNamespace } from "../../overlay-net/io/kernel/ffi.ts";
import { NetworkStack } from "../../overlay-net/io/kernel/network-stack.ts";
import { runConnectionActions } from "../../overlay-net/io/mesh/connections.ts";
import { PeerSocket } from "../../overlay-net/io/mesh/peer-socket.ts";
import { getMeshMac, getReturnMac } from "../../overlay-net/links/names.ts";
import { encodeLivenessProbe } from "../../overlay-net/mesh/peer-message.ts";
import { buildHostRules } from "../../overlay-net/nft/host-rules.ts";
import { buildRetryRules } from "../../overlay-net/nft/retry-rules.ts";
import { buildReturnPathElements, buildReturnPathRules } from "../../overlay-net/nft/return-path-rules.ts";
import { buildVipRules } from "../../overlay-net/nft/vip-rules.ts";

/*
 * Runs inside the virtual machine of vm-failed-backends.long.ts. One process is both the client and the server, and a
 * veth pair stands in for the mesh, because a whole cluster is too slow on an emulated CPU.
 */

const [live, dead, virtualIp] = ["10.200.2.10", "10.200.3.10", "10.200.9.9"];
const setup = `
  echo 3 >/proc/sys/net/ipv4/tcp_syn_retries
  ip netns add peer
  ip link add mesh0 address ${getMeshMac(1)} up type veth peer name eth0 address ${getMeshMac(2)} netns peer
  ip address add 10.200.1.1/16 dev mesh0; ip neighbour add ${dead} lladdr ${getMeshMac(3)} dev mesh0
  ip -n peer link set eth0 up; for address in ${live} 10.200.2.255; do ip -n peer address add $address/16 dev eth0; done
  ip -n peer neighbour add 10.200.1.255 lladdr ${getMeshMac(1)} dev eth0`;
await run(["sh", "-ec", setup]);
const fd = runInNamespace("/run/netns/peer", () => openBoundSocket("stream", 80));
createServer((socket) => socket.on("error", () => {})).listen({ fd });

const stack = new NetworkStack();
const backends = [live, dead].map((address) => ({ taskId: asId<"task">(address), address, port: 80 }));
const desired: DesiredDataPlane = {
  self: {
    ...{ kind: "self", nodeId: asId("n1"), hostname: "n1", slice: 1, dataPathAddress: "10.0.2.15" },
    ...{ meshPool: "10.200.0.0/16", dataPathPort: 4_789, wantedRole: "worker" },
  },
  ports: [{ kind: "port", mode: "ingress", protocol: "tcp", publishedPort: 80, serviceId: asId("web"), backends }],
  ...{ peers: [], tasks: [], networks: new Map() },
};
const service = { address: virtualIp, backends: backends.map(({ address }) => ({ address })) };

/**
 * Returns how many of 200 connections succeed within four attempts, and the socket of one of them. The kernel limits the
 * attempts, because a deadline would depend on the speed of the emulated CPU.
 */
async function connectMany(host: string) {
  const sockets = Array.from({ length: 200 }, () => connect(80, host));
  await Promise.allSettled(sockets.map((socket) => once(socket, "connect")));
  const open = sockets.filter(({ readyState }) => readyState === "open");
  for (const socket of sockets) if (socket !== open[0]) socket.destroy();
  console.log(`${host}: ${open.length} of 200 connections succeeded`);
  assert(open[0] !== undefined);
  return { count: open.length, socket: open[0] };
}

const peerSocket = new PeerSocket(desired.self);
peerSocket.send(2, (addresses) => encodeLivenessProbe(addresses, 7));
await until({ what: "the response to a probe", timeoutMs: 10_000 }, async () =>
  peerSocket.read().some((message) => "sequence" in message && message.sequence === 7),
);

await stack.nft(buildVipRules([service]));
const control = await connectMany(virtualIp);
control.socket.destroy();
assert(control.count < 135, "connections succeed even without the retry rules");

const refusingRules = buildVipRules([service, { address: dead, backends: [], isUnresponsive: true }]);
await stack.nft(refusingRules);
assert.match(String(await once(connect(80, dead), "error")), /ECONNREFUSED/);

for (const [place, host, rules, rejectingRules] of [
  ["container", virtualIp, refusingRules, buildVipRules([service, { address: live, backends: [] }])],
  ["host", "10.200.1.1", buildHostRules(desired), buildHostRules({ ...desired, rejected: [{ address: live }] })],
] as const) {
  await stack.nft(rules);
  await stack.nft(buildRetryRules(place));
  const { count, socket } = await connectMany(host);
  // Each attempt selects one of the two backends at random, so one connection in 16 fails.
  assert(count > 170, "too few connections were balanced again");
  const failure = once(socket.resume(), "error", { signal: AbortSignal.timeout(30_000) });
  await stack.nft(rejectingRules);
  await runConnectionActions({ desired, actions: [{ do: "challenge", address: live }] }, new Map(), console.log);
  assert.match(String(await failure), /ECONNRESET/);
}

// An overlay's bridge, on which a veth pair stands in for the VXLAN. The remote task moves from node 2 to node 3.
const overlaySetup = `
  ip netns add task; ip link add br0 up type bridge
  ip link add vx0 up master br0 type veth peer name eth1 netns peer
  ip link add port up master br0 type veth peer name eth1 address 02:42:0a:00:01:02 netns task
  ip -n task address add 10.0.1.2/24 dev eth1; ip -n peer address add 10.0.1.3/24 dev eth1
  ip -n task link set eth1 up; ip -n peer link set eth1 up
  ip -n task neighbour add 10.0.1.3 lladdr 02:42:0a:00:01:03 dev eth1`;
await run(["sh", "-ec", overlaySetup]);
createServer((socket) => socket.end()).listen({
  fd: runInNamespace("/run/netns/task", () => openBoundSocket("stream", 80)),
});
for (const nodeIndex of [2, 3]) {
  await stack.nft(buildReturnPathRules(1));
  const request = `
    ip link set eth1 address ${getReturnMac(nodeIndex)}; ip neighbour replace 10.0.1.2 lladdr 02:42:0a:00:01:02 dev eth1
    : </dev/tcp/10.0.1.2/80`;
  await run(["ip", "netns", "exec", "peer", "timeout", "20", "bash", "-ec", request]);
}
await stack.nft(
  buildReturnPathElements({ id: asId("app"), name: "app", vni: 1, mtu: 1, remotes: [], services: [] }, []),
);
console.log(`all checks passed on Linux ${release()}`);
process.exit();
