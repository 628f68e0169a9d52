import { execFile } from "node:child_process";
import tls from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { limits } from "../../model/shared/limit.ts";
import { authority } from "../../proto/rpc.ts";
import { raftService } from "../../raft/io/transport/wire.ts";
import { callOnce, createClient } from "../io/rpc/calls.ts";
import { ManagerListener } from "../io/rpc/listener.ts";
import { channelNames, Trust } from "../io/rpc/trust.ts";
import {
  type CallerKind,
  callerKinds,
  createCredentials,
  methods,
  root,
  type SingleManager,
  startManager,
} from "../io/test/single-manager.ts";
import { allowedCallers, type CallerRule, isDemotedManager } from "./node-rpc.ts";

/*
 * Calls every RPC as every kind of caller and checks that the interceptor allows exactly the expected calls. An allowed
 * call may still fail for another reason, so denied calls are recognized by their status metadata.
 */

/**
 * The expected rules deliberately duplicate the production table. If the test read them from that table, it would only
 * compare the table with itself.
 */
const expectedRules: Readonly<Record<string, CallerRule>> = {
  "/skein.v1.Authority/GetRoot": "anybody",
  "/skein.v1.Authority/Issue": "anybody",
  "/skein.v1.Authority/FormerKey": "anybody",
  "/skein.v1.Managers/Join": "manager",
  "/skein.v1.Managers/Leave": "manager",
  "/skein.v1.Managers/CheckJoin": "node",
  "/skein.v1.Managers/Ping": "node",
  "/skein.v1.Managers/CompareGenerations": "rival",
  "/skein.v1.Managers/Forward": "manager",
  "/skein.v1.Managers/ReadPoint": "manager",
  "/skein.v1.Managers/ReadPoints": "manager",
  "/skein.v1.Managers/Tunnel": "manager",
  "/skein.v1.Dispatcher/Session": "node",
  "/skein.v1.Dispatcher/PublishLog": "node",
  "/skein.v1.Dispatcher/Attach": "node",
  "/skein.v1.Dispatcher/Detach": "node",
  "/skein.v1.Dispatcher/CacheImage": "node",
  "/raft.Raft/Deliver": "peer",
  "/raft.Raft/Install": "peer",
};

/**
 * The caller kinds that each rule denies. A "neighbour" has a certificate that is signed by our root CA but names
 * another cluster. This cannot happen in practice, but the code checks for it.
 */
const deniedCallers: Readonly<Record<string, readonly CallerKind[]>> = {
  anybody: ["removed"],
  node: ["nobody", "foreigner", "neighbour", "removed", "unheard"],
  manager: ["nobody", "foreigner", "neighbour", "removed", "unheard", "worker", "demoted"],
  rival: ["nobody", "foreigner", "neighbour", "worker"],
  peer: ["nobody", "foreigner", "neighbour", "removed", "unheard", "worker"],
};

const table = methods.flatMap(
  // The cast is safe because these are the keys of `callerKinds`.
  (method) => (Object.keys(callerKinds) as CallerKind[]).map((kind) => ({ path: method.path, method, kind })),
);

let singleManager: SingleManager;
let address: string;
beforeAll(async () => {
  singleManager = await startManager();
  address = singleManager.address;
});
afterAll(() => singleManager.close());

/** The setup removes a node, which replaces the token. */
const getWorkerToken = () => singleManager.manager.store.state.cluster().joinTokens.worker;

test("the rule table lists every served RPC, and no other RPCs", () => {
  expect(methods.map(({ path }) => path).sort()).toEqual(Object.keys(allowedCallers).sort());
  expect(allowedCallers).toEqual(expectedRules);
});

describe("RPC authorization", () => {
  test.each(table)("checks the caller's permission (caller $kind, RPC $path)", async ({ path, method, kind }) => {
    const status = await callAndGetStatus(method, callerKinds[kind]());
    const rule = expectedRules[path] ?? "";
    const isSessionRpc = /Dispatcher\/(Session|PublishLog)$/.test(path);
    // A locked manager is treated as a worker for the session RPCs, and as unauthenticated for all other RPCs.
    const asLocked = isSessionRpc ? ({ locked: "worker", lockedAndRemoved: "removed" } as const) : undefined;
    const treatedAs = kind === "locked" || kind === "lockedAndRemoved" ? (asLocked?.[kind] ?? "nobody") : kind;
    const isDenied = deniedCallers[rule]?.includes(treatedAs) === true;
    const denials: readonly string[] = ["the access check refuses"];
    expect(status.refusedAtTheDoor ? denials : []).toEqual(isDenied ? denials : []);
  });
});

test("rejects Raft messages from a demoted manager", async () => {
  const client = new grpc.Client(address, callerKinds.demoted(), { ...channelNames });
  const metadata = new grpc.Metadata();
  metadata.set("raft-from", "7");
  metadata.set("raft-to", "1");
  const { path, requestSerialize, responseDeserialize } = raftService.deliver;
  const error = await new Promise((resolve) => {
    client.makeClientStreamRequest(path, requestSerialize, responseDeserialize, metadata, resolve);
  });
  expect(error).toMatchObject({ details: "raft: this member was removed from the cluster" });
  client.close();
});

test("accepts a new manager's certificate before its promotion is applied locally", () => {
  const row = { id: "n1", spec: { Role: "worker" }, meta: { updatedAt: 1_800_000_000_500 } };
  const signed = (ms: number) => ({
    getAuthContext: () => ({
      sslPeerCertificate: { subject: { CN: "n1" }, valid_from: new Date(ms - 3_600_000).toUTCString() },
    }),
  });
  const isPast = (node, ms) => isDemotedManager({ node: () => node }, signed(ms));
  expect(isPast(row, 1_799_999_999_000)).toBe(true);
  expect(isPast(row, 1_800_000_000_000)).toBe(false);
  // A manager certificate is accepted as long as the node's desired role is manager or it is still a Raft member.
  expect(isPast({ ...row, spec: { Role: "manager" } }, 1_799_999_999_000)).toBe(false);
  expect(isPast({ ...row, manager: { raftId: 7 } }, 1_799_999_999_000)).toBe(false);
  expect(isPast(undefined, 1_799_999_999_000)).toBe(false);
});

test("rejects an unauthenticated caller before parsing the request", async () => {
  const request = { request: "-----BEGIN CERTIFICATE REQUEST-----".padEnd(20_000), token: "" };
  const settings = { address, credentials: callerKinds.nobody(), signal: AbortSignal.timeout(10_000) };
  await expect(callOnce(authority.issue, request, settings)).rejects.toThrow("a join token or a valid certificate");
  await expect(callOnce(authority.issue, { ...request, token: getWorkerToken() }, settings)).rejects.toThrow(
    "certificate request: it has 20000 characters; at most 4096 are allowed",
  );
});

test("applies a smaller message size limit to callers without a certificate", async () => {
  const settings = { address, signal: AbortSignal.timeout(10_000) };
  const request = { request: "x".repeat(limits.anonymousMessageBytesMax), token: getWorkerToken() };
  const details = (credentials: grpc.ChannelCredentials) =>
    callOnce(authority.issue, request, { ...settings, credentials });
  await expect(details(callerKinds.nobody())).rejects.toThrow("Received message larger than max");
  await expect(details(callerKinds.worker())).rejects.toThrow("certificate request: it has");
});

describe("connections", () => {
  test("rejects connections that use a TLS version older than 1.3", async () => {
    const args = ["s_client", "-connect", address, "-alpn", "h2"];
    const shake = (version: string): Promise<string> =>
      new Promise((resolve) => {
        const shaken = execFile("openssl", [...args, version], (_, out, errors) => resolve(out + errors));
        shaken.stdin?.end();
      });
    expect(await shake("-tls1_2")).toMatch(/alert protocol version/);
    expect(await shake("-tls1_3")).toContain("New, TLSv1.3");
  });

  test("rejects a connection to a worker that impersonates a manager", async () => {
    const server = new grpc.Server();
    server.addService(
      { getRoot: authority.getRoot },
      { getRoot: (_: unknown, reply: grpc.sendUnaryData<object>) => reply(null, {}) },
    );
    const worker = new Trust(createCredentials("w1", "worker"));
    const { freePort } = await import("../../test/cluster/harness/cluster.ts");
    const elsewhere = `127.0.0.1:${await freePort()}`;
    const listener = await ManagerListener.open(elsewhere, worker, () => server);
    const settings = { address: elsewhere, signal: AbortSignal.timeout(10_000), timeoutMs: 5_000 };
    const clusterRoot = new Trust(createCredentials("m2", "manager")).channel();
    await expect(callOnce(authority.getRoot, {}, { ...settings, credentials: clusterRoot })).rejects.toThrow(
      "not a manager certificate",
    );
    listener.close();
  });

  test("uses a renewed certificate without a restart", async () => {
    const { trust } = singleManager.manager.options;
    const before = trust.credentials;
    trust.renew(createCredentials("m1", "manager"));
    const seen = await new Promise<string>((resolve, reject) => {
      const [host = "", port = ""] = address.split(":");
      const options = { host, port: Number(port), ca: root.certificate, servername: "skein", ALPNProtocols: ["h2"] };
      const socket = tls.connect(options, () => {
        resolve(socket.getPeerX509Certificate()?.toString() ?? "");
        socket.destroy();
      });
      socket.on("error", reject);
    });
    expect(seen.trim()).toBe(trust.credentials.certificate.trim());
    expect(seen.trim()).not.toBe(before.certificate.trim());
  });
});

interface Status {
  readonly code: grpc.status;
  readonly refusedAtTheDoor: boolean;
}

/**
 * Calls the RPC with an empty message and returns the final status. If a stream stays open, the call is treated as
 * allowed.
 */
function callAndGetStatus(method: (typeof methods)[number], credentials: grpc.ChannelCredentials): Promise<Status> {
  const client = createClient(address, credentials);
  const { promise, resolve } = Promise.withResolvers<Status>();
  const channel = new grpc.Client(address, credentials, { ...channelNames });
  // The methods have different message types, and an empty message is valid for each.
  const definition = method as grpc.MethodDefinition<object, object>;
  const call = channel.makeBidiStreamRequest(
    definition.path,
    definition.requestSerialize,
    definition.responseDeserialize,
  );
  call.on("data", () => undefined);
  call.on("error", () => undefined);
  call.on("status", ({ code, metadata }) => {
    const skeinCode = String(metadata.get("skein-code")[0] ?? "");
    const denials = ["UNAUTHENTICATED", "FORBIDDEN"];
    const deniedByInterceptor = denials.includes(skeinCode) && metadata.get("refused-by")[0] === "doorkeeper";
    resolve({ code, refusedAtTheDoor: deniedByInterceptor });
    channel.close();
    client.close();
  });
  call.write({});
  call.end();
  return promise;
}
