import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import tls from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { realClock, realRandom } from "../../../base/io/real.ts";
import { defaultSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { asId } from "../../../model/shared/id.ts";
import { authority, dispatcher, managers } from "../../../proto/rpc.ts";
import { raftService } from "../../../raft/io/transport/wire.ts";
import type { CertificateRole } from "../../ca/identity.ts";
import { createRoot, signNode } from "../../ca/io/certificate.ts";
import { generateKey, getPublicKey } from "../../ca/io/key.ts";
import { getNodeValidity } from "../../ca/renewal.ts";
import { Manager, type ManagerOptions } from "../manager.ts";
import { type Credentials, Trust } from "../rpc/trust.ts";

/* Test fixtures: a single-manager swarm, and credentials for every kind of caller. */

const clusterId = asId<"cluster">("c1");
export const root = createRoot(realClock.now(), realRandom);
const foreignRoot = createRoot(realClock.now(), realRandom);
const validity = getNodeValidity(realClock.now(), 0);
const longAgo = getNodeValidity(realClock.now() - 3_600_000, 0);

/** Every RPC of every service. */
export const methods = [authority, managers, dispatcher, raftService].flatMap((service) => Object.values(service));

export function createCredentials(
  nodeId: string,
  role: CertificateRole,
  by = root,
  cluster = clusterId,
  valid = validity,
): Credentials {
  const key = generateKey();
  const node = {
    nodeId: asId<"node">(nodeId),
    role,
    clusterId: cluster,
    publicKey: getPublicKey(key),
    validity: valid,
  };
  return { certificate: signNode(by, node, realRandom), key, root: root.certificate };
}

/**
 * Creates a caller's channel. It trusts the server's root CA, regardless of which CA signed the caller's certificate.
 */
function createChannel({ certificate: cert, key }: Credentials): grpc.ChannelCredentials {
  return grpc.ChannelCredentials.createFromSecureContext(tls.createSecureContext({ ca: root.certificate, cert, key }));
}

export const callerKinds = {
  nobody: () => grpc.ChannelCredentials.createFromSecureContext(tls.createSecureContext({ ca: root.certificate })),
  foreigner: () => createChannel(createCredentials("n1", "manager", foreignRoot)),
  neighbour: () => createChannel(createCredentials("n1", "manager", root, asId("c2"))),
  removed: () => createChannel(createCredentials("gone", "manager")),
  unheard: () => createChannel(createCredentials("unheard", "manager")),
  worker: () => createChannel(createCredentials("w1", "worker")),
  locked: () => createChannel(createCredentials("m2", "locked")),
  lockedAndRemoved: () => createChannel(createCredentials("gone", "locked")),
  demoted: () => createChannel(createCredentials("demoted", "manager", root, clusterId, longAgo)),
  manager: () => createChannel(createCredentials("m2", "manager")),
} as const;
export type CallerKind = keyof typeof callerKinds;

export interface SingleManager {
  readonly manager: Manager;
  readonly address: string;
  /** Errors that would have terminated the process. */
  readonly fatal: readonly unknown[];
  /** Replaces `manager`, which is stopped, with a manager that has a new Raft ID. */
  forceNewCluster(raftId: number): Promise<void>;
  close(): Promise<void>;
}

export async function startManager(
  log: ManagerOptions["log"] = () => undefined,
  clock: ManagerOptions["clock"] = realClock,
): Promise<SingleManager> {
  const { freePort } = await import("../../../test/cluster/harness/cluster.ts");
  const directory = mkdtempSync(join(tmpdir(), "skein-manager-"));
  const address = `127.0.0.1:${await freePort()}`;
  const fatal: unknown[] = [];
  const options: ManagerOptions = {
    nodeId: asId("m1"),
    clusterId,
    raftId: 1,
    formerRaftIds: [],
    raftKey: new Uint8Array(32),
    listenAddress: address,
    address,
    directory,
    quorumAlertPath: join(directory, "quorum-alert.json"),
    bootstrap: true,
    trust: new Trust(createCredentials("m1", "manager")),
    clock,
    random: realRandom,
    log,
    handle: () => Promise.reject(new Error("this test manager does not handle forwarded requests")),
    onFatal: (error) => fatal.push(error),
    onRemoved: () => undefined,
  };
  let manager = await Manager.start(options);
  const signal = AbortSignal.timeout(10_000);
  await manager.seed(seed(address), signal);
  const rows = { gone: "worker", demoted: "worker", w1: "worker", m2: "manager" } as const;
  for (const [id, role] of Object.entries(rows)) {
    const node = { nodeId: asId<"node">(id), role, availability: "active", dataPathAddress: "127.0.0.1" } as const;
    await manager.leading().submit({ kind: "joinNode", ...node }, signal);
  }
  await manager.leading().submit({ kind: "removeNode", id: asId("gone"), force: true }, signal);
  const close = async (): Promise<void> => {
    await manager.stop();
    rmSync(directory, { recursive: true, force: true });
  };
  const forceNewCluster = async (raftId: number): Promise<void> => {
    await manager.stop();
    manager = await Manager.start({ ...options, raftId, formerRaftIds: [options.raftId], bootstrap: false });
  };
  return { manager, address, fatal, forceNewCluster, close };
}

function seed(address: string): Parameters<Manager["seed"]>[0] {
  return {
    kind: "seedCluster",
    clusterId,
    spec: {
      ...defaultSwarmSpec,
      Dispatcher: { HeartbeatPeriod: 1_000_000_000 },
      CAConfig: { NodeCertExpiry: 7_776_000_000_000_000 },
    },
    rootCa: root,
    joinTokens: { worker: "w", manager: "m" },
    defaultAddressPool: ["10.0.0.0/8"],
    subnetSize: 24,
    dataPathPort: 4789,
    node: {
      kind: "joinNode",
      nodeId: asId("m1"),
      role: "manager",
      availability: "active",
      dataPathAddress: "127.0.0.1",
      manager: { raftId: 1, address },
    },
  };
}
