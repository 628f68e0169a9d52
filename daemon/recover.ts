import { present } from "../base/assert.ts";
import { SkeinError } from "../base/error.ts";
import type { InitRequest } from "../manager/api/port.ts";
import { validityOf } from "../manager/ca/io/validity.ts";
import type { Manager } from "../manager/io/manager.ts";
import type { Cluster } from "../model/cluster.ts";
import { hostOf } from "../model/host-port.ts";
import { familyOf } from "../model/ip-address.ts";
import { isOwnAddress } from "./address.ts";
import { type Identity, type RaftIdentity, writeIdentity } from "./identity.ts";
import { Member, newRaftIdentity } from "./member.ts";
import { ownCertificate } from "./own-certificate.ts";
import { addressFieldsOf, type NodeOptions } from "./start-member.ts";

const recoverMs = 30_000;

/** What changes in the identity of a manager that continues alone. */
export interface Recovery {
  readonly addresses: ReturnType<typeof addressFieldsOf> & Pick<Identity, "managers">;
  readonly raft: Required<Pick<RaftIdentity, "id" | "formerIds">>;
  /** A new certificate, and the one that it replaces. */
  readonly signed: Pick<Identity, "certificate" | "key" | "root">;
  readonly replaces: string;
}

/**
 * Prepares a manager to continue alone. Throws SkeinError if that would not help: the other managers have a leader, or this one has never
 * received the swarm's state.
 */
export async function prepareRecovery(
  { identity, manager }: Member,
  addresses: Parameters<typeof addressFieldsOf>[0],
  options: NodeOptions,
): Promise<Recovery> {
  const cluster = requireLost(manager);
  const family = familyOf(identity.dataPathAddress);
  if (familyOf(addresses.dataPath) !== family) {
    const reason = `the nodes of this swarm reach each other over IPv${family}: specify such an address with --advertise-addr`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  const { raft, nodeId, clusterId, role, certificate, key } = identity;
  if (raft === undefined) throw new Error("a manager's identity has a raft id");
  const members = manager?.raft.status().members ?? [];
  const formerIds = [...new Set([...(raft.formerIds ?? []), raft.id, ...members.map(({ id }) => id)])];
  // The certificate may have expired, because without a majority it could not be renewed.
  // Its key stays: the managers would not know another, once the root has changed while this one is away.
  const former = { key, validity: validityOf(certificate) };
  return {
    addresses: { ...addressFieldsOf(addresses), managers: [addresses.advertise] },
    raft: { id: newRaftIdentity().id, formerIds },
    signed: await ownCertificate({ nodeId, clusterId, role }, cluster, options, former),
    replaces: certificate,
  };
}

/** Restarts this node as the only manager, with the swarm's state as it knows it. Containers go on meanwhile. */
export async function recover(
  member: Member,
  { addresses, raft, signed, replaces }: Recovery,
  options: NodeOptions,
): Promise<Member> {
  await member.stop();
  // Read only now: until it stopped, its disk may have been locked, with another key for Raft's log, and its certificate renewed.
  const last = member.identity;
  const certified = last.certificate === replaces ? signed : {};
  const identity = {
    ...last,
    ...certified,
    ...addresses,
    raft: { ...present(last.raft, "a manager's raft id"), ...raft },
  };
  await writeIdentity(options.stateDir, identity);
  const alone = new Member(identity, options);
  await alone.run();
  await alone.manager?.named(AbortSignal.timeout(recoverMs));
  return alone;
}

/** The addresses that apply if the user names none: the former ones, if this machine still has them. */
export function formerAddresses(
  identity: Identity,
  { advertiseAddress }: InitRequest,
): Partial<Pick<NodeOptions, "defaults">> {
  const { advertiseAddress: advertise, listenAddress: listen, dataPathAddress: dataPath } = identity;
  const isKept = advertiseAddress === "" && isOwnAddress(hostOf(advertise));
  return isKept ? { defaults: { advertise, listen, dataPath } } : {};
}

function requireLost(manager: Manager | undefined): Cluster {
  const cluster = manager?.store.state.cluster();
  if (manager === undefined || cluster === undefined) {
    throw new SkeinError("BAD_REQUEST", {
      reason: "this manager has not yet heard what is in the swarm: recover another",
    });
  }
  const { leaderId, members } = manager.raft.status();
  if (leaderId === 0 || members.filter(({ learner }) => !learner).length === 1) return cluster;
  throw new SkeinError("BAD_REQUEST", {
    reason:
      "the managers of this swarm have a leader, so that nothing has to be forced. For one that is gone for good, say " +
      "`docker node demote` and `docker node rm`",
  });
}
