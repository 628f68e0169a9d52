import * as grpc from "@grpc/grpc-js";
import { afterEach, expect, test } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createRoot, Issuer, type Root, signNode } from "../../manager/ca/io/certificate.ts";
import { generateKey, getPublicKey } from "../../manager/ca/io/key.ts";
import { readRequestKey } from "../../manager/ca/io/request.ts";
import { createJoinToken } from "../../manager/ca/join-token.ts";
import { ManagerListener } from "../../manager/io/rpc/listener.ts";
import { Trust } from "../../manager/io/rpc/trust.ts";
import type { Role } from "../../model/node/node.ts";
import { asId } from "../../model/shared/id.ts";
import { authority, managers } from "../../proto/rpc.ts";
import { freePort } from "../../test/cluster/harness/cluster.ts";
import { enroll } from "./enroll.ts";

const now = realClock.now();
const [genuine, forged] = [createRoot(now, realRandom), createRoot(now, realRandom)];
const token = createJoinToken(genuine.certificate, realRandom.bytes(16));

const listeners: ManagerListener[] = [];
afterEach(() => {
  for (const listener of listeners.splice(0)) listener.close();
});

interface FakeAuthorityOptions {
  /** The root certificate that the server returns. */
  readonly root: Root;
  /** The root CA that signed the server's certificate, and the role in that certificate. */
  readonly by: Root;
  readonly role?: Role;
  readonly until?: number;
  /** The certificate chain that the server sends, and the root CAs that it returns to new nodes. */
  readonly chain?: string;
  readonly trusted?: string;
  /** How far the server's clock is ahead when the server signs a certificate. */
  readonly aheadMs?: number;
}

interface Authority {
  readonly address: string;
  readonly calls: string[];
  /** The remote port of each connection. */
  readonly connections: ReadonlySet<string>;
}

/** A fake certificate authority. */
async function startAuthority({
  root,
  by,
  role = "manager",
  until = now + 60_000,
  aheadMs = 0,
  chain = "",
  trusted = "",
}: FakeAuthorityOptions): Promise<Authority> {
  const calls: string[] = [];
  const connections = new Set<string>();
  const server = new grpc.Server();
  const clusterId = asId<"cluster">("c");
  const validity = { notBefore: now - 60_000, notAfter: until };
  server.addService(authority, {
    getRoot: (call: grpc.ServerUnaryCall<object, object>, reply: grpc.sendUnaryData<object>) => {
      calls.push("getRoot");
      connections.add(call.getPeer());
      reply(null, { certificate: root.certificate });
    },
    issue: (call: grpc.ServerUnaryCall<IssueRequest, object>, reply: grpc.sendUnaryData<object>) => {
      calls.push(`issue ${call.request.token}`);
      connections.add(call.getPeer());
      const node = { nodeId: asId<"node">("new"), role: "worker", clusterId } as const;
      const validity = { notBefore: now + aheadMs - 60_000, notAfter: now + aheadMs + 60_000 };
      const certificate = signNode(
        by,
        { ...node, publicKey: readRequestKey(call.request.request), validity },
        realRandom,
      );
      reply(null, {
        ...node,
        certificate,
        rootCertificate: trusted,
        managers: [{ nodeId: "x", address: "127.0.0.1:1" }],
      });
    },
  });
  // A manager that lacks this method counts as too old.
  server.addService(managers, {
    compareGenerations: (_call: unknown, reply: grpc.sendUnaryData<object>) =>
      reply({ code: grpc.status.PERMISSION_DENIED }),
  });
  const key = generateKey();
  const node = { nodeId: asId<"node">("x"), clusterId, role, publicKey: getPublicKey(key), validity } as const;
  const trust = new Trust({ certificate: signNode(by, node, realRandom) + chain, key, root: by.certificate });
  const address = `127.0.0.1:${await freePort()}`;
  listeners.push(await ManagerListener.open(address, trust, () => server));
  return { address, calls, connections };
}

interface IssueRequest {
  readonly token: string;
  readonly request: string;
}

const join = (remote: string) =>
  enroll({
    remote,
    token,
    availability: "active",
    dataPathAddress: "127.0.0.1",
    description: undefined,
    signal: AbortSignal.timeout(60_000),
  });

test("fetches the root CA and requests the certificate on the same connection", async () => {
  const { address, calls, connections } = await startAuthority({ root: genuine, by: genuine });
  const certified = await join(address);
  expect(certified).toMatchObject({ nodeId: "new", role: "worker", clusterId: "c", root: genuine.certificate });
  expect(calls).toEqual(["getRoot", `issue ${token}`]);
  expect(connections.size).toBe(1);
});

test("accepts a cross-signed root CA during a CA rotation", async () => {
  const next = createRoot(now, realRandom);
  const chain = new Issuer(genuine).signRoot(next.certificate, realRandom);
  const trusted = next.certificate + genuine.certificate;
  const { address } = await startAuthority({ root: genuine, by: next, chain, trusted });
  expect(await join(address)).toMatchObject({ nodeId: "new", root: trusted });
  const other = new Issuer(forged).signRoot(next.certificate, realRandom);
  const impostor = await startAuthority({ root: genuine, by: next, chain: other, trusted });
  await expect(join(impostor.address)).rejects.toThrow("not signed by");
});

const impostors = {
  "a server with a different root CA": [
    { root: forged, by: forged },
    "remote CA does not match fingerprint. Expected: ",
  ],
  "a server that presents the genuine root CA without its key": [{ root: genuine, by: forged }, "not signed by"],
  "a worker of the genuine swarm": [{ root: genuine, by: genuine, role: "worker" }, "not a manager certificate"],
  "a server with an expired certificate": [
    { root: genuine, by: genuine, until: now - 1_000 },
    "has expired or is not yet valid",
  ],
} as const satisfies Record<string, readonly [FakeAuthorityOptions, string]>;

test.each(Object.entries(impostors))(
  "does not send the join token to an impostor (%s)",
  async (_, [options, message]) => {
    const { address, calls } = await startAuthority(options);
    await expect(join(address)).rejects.toThrow(message);
    expect(calls).toEqual(["getRoot"]);
  },
);

test.each([1, -1])("rejects the issued certificate when the leader's clock is off by %i day", async (days) => {
  const { address } = await startAuthority({ root: genuine, by: genuine, aheadMs: days * 24 * 3_600_000 });
  await expect(join(address)).rejects.toThrow(/is expired or not yet valid .*: correct the clock/);
});

test("reports that nothing is listening at the address", async () => {
  await expect(join("127.0.0.1:1")).rejects.toMatchObject({
    code: "UNAVAILABLE",
    message: expect.stringContaining("failed to connect to 127.0.0.1:1: connect ECONNREFUSED"),
  });
});
