import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Instant } from "../../base/clock.ts";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createRoot, signNode } from "../../manager/ca/io/certificate.ts";
import { readRequestKey } from "../../manager/ca/io/request.ts";
import { dayMs, getNodeValidity } from "../../manager/ca/renewal.ts";
import { ManagerListener } from "../../manager/io/rpc/listener.ts";
import { Trust } from "../../manager/io/rpc/trust.ts";
import type { Role } from "../../model/node/node.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { asId } from "../../model/shared/id.ts";
import { authority } from "../../proto/rpc.ts";
import { freePort } from "../../test/cluster/harness/cluster.ts";
import { renew } from "../certificates/enroll.ts";
import { signOwnCertificate } from "../certificates/self-signing.ts";
import { createLogger } from "../log.ts";
import type { Identity } from "../state/identity.ts";
import { Member } from "./member.ts";
import type { StartWorker } from "./worker-handle.ts";

type WorkerContext = Parameters<StartWorker>[0];

/*
 * Tests concurrent certificate requests. A node has several reasons to request a certificate, and they can occur at the
 * same time.
 */

const disk = vi.hoisted(() => ({ beforeWrite: () => Promise.resolve() }));
vi.mock(import("../../base/io/replace-file.ts"), async (original) => {
  const real = await original();
  const replaceFile: typeof real.replaceFile = async (...file) => {
    await disk.beforeWrite();
    await real.replaceFile(...file);
  };
  return { ...real, replaceFile };
});

interface Call {
  readonly from: string;
  readonly shows: string;
  readonly isOver: Promise<unknown>;
}

const root = createRoot(realClock.now() - 400 * dayMs, realRandom);
const clusterId = asId<"cluster">("c1");
let address: string;
let stateDir: string;
let listener: ManagerListener;
let member: Member;
/** Runs before the fake CA responds to a call. */
let before: (call: Call) => Promise<void>;

beforeEach(async () => {
  address = `127.0.0.1:${await freePort()}`;
  stateDir = mkdtempSync(join(tmpdir(), "skein-certificate-"));
  const server = new grpc.Server();
  server.addService({ issue: authority.issue }, { issue });
  listener = await ManagerListener.open(address, new Trust(await createIdentity("m1", "manager")), () => server);
});
afterEach(async () => {
  await member.stop();
  listener.close();
  rmSync(stateDir, { recursive: true, force: true });
});

function issue(
  call: grpc.ServerUnaryCall<{ request: string; expiredCertificate: string }, object>,
  reply: grpc.sendUnaryData<object>,
): void {
  const presented = call.getAuthContext().sslPeerCertificate;
  const from = String(presented?.subject.CN ?? "w1");
  const { promise: isOver, resolve } = Promise.withResolvers();
  call.on("cancelled", resolve);
  const subject = { nodeId: asId<"node">(from), clusterId, role: "worker" } as const;
  const publicKey = readRequestKey(call.request.request);
  const certificate = signNode(
    root,
    { ...subject, publicKey, validity: getNodeValidity(realClock.now(), 0) },
    realRandom,
  );
  before({ from, shows: presented?.fingerprint256 ?? "", isOver }).then(
    () => reply(null, { ...subject, certificate, rootCertificate: root.certificate, managers: [] }),
    () => undefined, // The test has finished.
  );
}

async function createIdentity(id: string, role: Role, signedAt: Instant = realClock.now()): Promise<Identity> {
  const subject = { nodeId: asId<"node">(id), clusterId, role };
  const clock = { ...realClock, now: () => signedAt };
  const own = await signOwnCertificate(
    subject,
    { rootCa: root, spec: defaultSwarmSpec },
    { clock, random: realRandom },
  );
  const addresses = { advertiseAddress: address, listenAddress: address, dataPathAddress: "", managers: [address] };
  return { ...subject, ...own, ...addresses };
}

/** Starts a worker node. Returns callbacks that let the test deliver role and root CA updates as the leader would. */
async function startMember(identity: Identity): Promise<WorkerContext> {
  const { promise, resolve } = Promise.withResolvers<WorkerContext>();
  const noop = () => Promise.resolve();
  member = new Member(identity, {
    stateDir,
    listHostAddresses: async () => [],
    clock: realClock,
    random: realRandom,
    log: createLogger({ level: "error", now: realClock.now, print: () => undefined }),
    startWorker: async (context) => {
      resolve(context);
      const noTask = () => Promise.reject(new Error("this fake has no containers"));
      return {
        managers: () => [],
        attachedTask: noTask,
        attachmentOf: noTask,
        reportContainer: noTask,
        hostPorts: () => new Map(),
        usedVolumes: () => [],
        keepBlobCopy: (source) => source,
        switchLeader: () => undefined,
        stop: noop,
        leave: noop,
      };
    },
    handle: () => Promise.reject(new Error("unexpected request")),
    onFatal: () => undefined,
  });
  await member.run();
  return await promise;
}

test("sends concurrent certificate requests one at a time", async () => {
  const context = await startMember(await createIdentity("w1", "worker"));
  const other = new Trust(await createIdentity("w2", "worker"));
  const presented: string[] = [];
  const both = Promise.withResolvers<void>();
  before = async ({ from, shows }) => {
    if (from === "w2") return;
    presented.push(shows);
    if (presented.length === 2) both.resolve();
    if (presented.length > 1) return;
    context.onDesiredRole("manager");
    // Let some time pass by issuing two certificates to another node. If the node under test wrongly sent its second
    // request early, that request would arrive during this time.
    for (let times = 0; times < 2; times += 1) await renew(other, [address], AbortSignal.timeout(5_000));
    expect(presented).toHaveLength(1);
  };
  context.onRoots({ roots: "another", spreadMs: 0 });
  await both.promise;
  expect(new Set(presented).size).toBe(2);
});

test("stores no certificate when the node stops during a request", async () => {
  const requested = Promise.withResolvers<Call>();
  before = async (call) => {
    // The first request replaces the expired certificate, and the second rotates the key.
    if (call.shows === "") return;
    requested.resolve(call);
    await call.isOver;
  };
  const expired = await createIdentity("w1", "worker", realClock.now() - 200 * dayMs);
  const context = await startMember(expired);
  const { isOver } = await requested.promise;
  context.onDesiredRole("manager"); // This request is queued.
  await member.stop();
  await isOver;
  expect(member.identity).toEqual(expired);
});

test("does not lose a concurrent identity update when saving a certificate fails", async () => {
  before = () => Promise.resolve();
  const context = await startMember(await createIdentity("w1", "worker"));
  const [writes, fails] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  disk.beforeWrite = async () => {
    disk.beforeWrite = () => Promise.resolve();
    writes.resolve();
    await fails.promise;
  };
  context.onRoots({ roots: "another", spreadMs: 0 });
  await writes.promise;
  const locked = member.lockWith({ unlockKeys: ["key"], version: 1 }, [address]);
  fails.reject(new Error("the disk is full"));
  await locked;
  expect(member.identity.lock?.unlockKeys).toEqual(["key"]);
});
