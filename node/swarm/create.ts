import { assertPresent } from "../../base/assert.ts";
import type { InitRequest } from "../../manager/api/backend.ts";
import { describeTls } from "../../manager/ca/io/certificate.ts";
import { getPublicKey } from "../../manager/ca/io/key.ts";
import { hashPublicKey } from "../../manager/ca/io/presented-certificate.ts";
import { createJoinToken, secretBytes } from "../../manager/ca/join-token.ts";
import { formatUnlockKey, unlockKeyBytes } from "../../manager/ca/unlock-key.ts";
import type { SeedCommand } from "../../model/cluster/command.ts";
import { signOwnCertificate } from "../certificates/self-signing.ts";
import type { Addresses } from "../host/address.ts";
import { Member } from "../member/member.ts";
import type { Identity } from "../state/identity.ts";
import { newRaftIdentity } from "../state/raft-identity.ts";
import { type NodeOptions, newId, startMember, toAddressFields } from "./start-member.ts";

const seedTimeoutMs = 15_000;

/** Creates a new swarm with this node as its only manager. */
export async function createSwarm(request: InitRequest, addresses: Addresses, options: NodeOptions): Promise<Member> {
  const { clock, random } = options;
  const { prepareFirstRoot } = await import("../../manager/ca/io/prepare-root.ts");
  const { config, root } = await prepareFirstRoot(request.spec.CAConfig, { clock, random, credentials: () => ({}) });
  const spec = { ...request.spec, CAConfig: config };
  const subject = { nodeId: newId<"node">(random), clusterId: newId<"cluster">(random), role: "manager" } as const;
  const raft = newRaftIdentity();
  const isAutolockEnabled = request.spec.EncryptionConfig.AutoLockManagers;
  const unlockKey = isAutolockEnabled ? formatUnlockKey(random.bytes(unlockKeyBytes)) : undefined;
  const identity: Identity = {
    ...subject,
    ...(await signOwnCertificate(subject, { rootCa: root, spec }, options)),
    ...toAddressFields(addresses),
    managers: [addresses.advertise],
    raft,
    ...(unlockKey !== undefined && { lock: { unlockKeys: [unlockKey], version: 0 } }),
  };
  const member = new Member(identity, options);
  return await startMember(member, async () => {
    const manager = await member.startManager({ bootstrap: true });
    const signal = AbortSignal.timeout(seedTimeoutMs);
    const secret = { root, unlockKey };
    await manager.seed(await buildSeedCommand({ ...request, spec }, identity, secret, options), signal);
  });
}

async function buildSeedCommand(
  request: InitRequest,
  identity: Identity,
  secret: { readonly root: SeedCommand["rootCa"]; readonly unlockKey: string | undefined },
  options: NodeOptions,
): Promise<SeedCommand> {
  const token = (): string => createJoinToken(secret.root.certificate, options.random.bytes(secretBytes));
  const { spec, defaultAddressPool, subnetSize, dataPathPort, availability } = request;
  return {
    kind: "seedCluster",
    clusterId: identity.clusterId,
    spec,
    rootCa: secret.root,
    joinTokens: { worker: token(), manager: token() },
    ...(secret.unlockKey !== undefined && { unlockKey: secret.unlockKey }),
    defaultAddressPool,
    subnetSize,
    dataPathPort,
    node: await buildFirstManagerJoinCommand(identity, availability, options),
  };
}

/**
 * Builds the join command for the first manager of a new or restored swarm. That manager has signed its own
 * certificate.
 */
export async function buildFirstManagerJoinCommand(
  identity: Identity,
  availability: InitRequest["availability"],
  { clock, describe }: NodeOptions,
): Promise<SeedCommand["node"]> {
  const description = await describe();
  return {
    kind: "joinNode",
    nodeId: identity.nodeId,
    role: "manager",
    availability,
    dataPathAddress: identity.dataPathAddress,
    ...(description === undefined ? {} : { description }),
    issued: {
      record: { issuedAt: clock.now(), keys: [hashPublicKey(getPublicKey(identity.key))] },
      tls: describeTls(identity.root),
    },
    manager: { raftId: assertPresent(identity.raft, "a manager's Raft id").id, address: identity.advertiseAddress },
  };
}
