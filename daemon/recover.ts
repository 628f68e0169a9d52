import { assertPresent } from "../base/assert.ts";
import { SkeinError } from "../base/error.ts";
import { familyOf } from "../base/ip/address.ts";
import type { InitRequest } from "../manager/api/port.ts";
import { validityOf } from "../manager/ca/io/validity.ts";
import type { Manager } from "../manager/io/manager.ts";
import type { Cluster } from "../model/cluster/cluster.ts";
import { getHost } from "../model/network/host-port.ts";
import { type Addresses, isOwnAddress } from "./address.ts";
import { isAny } from "./hosts.ts";
import { type Identity, type RaftIdentity, writeIdentity } from "./identity.ts";
import { Member, newRaftIdentity } from "./member.ts";
import { ownCertificate } from "./own-certificate.ts";
import { type applySettings, prepareSettings } from "./recovery-settings.ts";
import { addressFieldsOf, type NodeOptions } from "./start-member.ts";

const recoverMs = 30_000;

/** What changes in the identity of a manager that continues alone. */
export interface Recovery {
  readonly addresses: ReturnType<typeof addressFieldsOf> & Pick<Identity, "managers">;
  readonly raft: Required<Pick<RaftIdentity, "id" | "formerIds">>;
  /** A new certificate, and the one that it replaces. */
  readonly signed: Pick<Identity, "certificate" | "key" | "root">;
  readonly replaces: string;
  readonly settings: Parameters<typeof applySettings>[1];
}

/**
 * Prepares a manager to continue alone. Throws SkeinError if that would not help: the other managers have a leader, or this one has never
 * received the swarm's state.
 */
export async function prepareRecovery(
  { identity, manager, trust }: Member,
  { request, addresses }: { readonly request: InitRequest; readonly addresses: Addresses },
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
  const settings = await prepareSettings(cluster, request, { ...options, credentials: () => trust.credentials });
  const members = manager?.raft.status().members ?? [];
  const formerIds = [...new Set([...(raft.formerIds ?? []), raft.id, ...members.map(({ id }) => id)])];
  // The certificate may have expired, because without a majority it could not be renewed.
  // Its key stays: the managers would not know another, once the root has changed while this one is away.
  const former = { key, validity: validityOf(certificate) };
  return {
    addresses: { ...addressFieldsOf(addresses), managers: [addresses.advertise] },
    raft: { id: newRaftIdentity().id, formerIds },
    // With the new settings, because the external CA may have been lost with the other managers.
    signed: await ownCertificate({ nodeId, clusterId, role }, { ...cluster, spec: settings.spec }, options, former),
    replaces: certificate,
    settings: { ...settings, before: cluster.spec },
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
    raft: { ...assertPresent(last.raft, "a manager's raft id"), ...raft },
  };
  await writeIdentity(options.stateDir, identity);
  const alone = new Member(identity, options);
  await alone.run();
  await alone.manager?.named(AbortSignal.timeout(recoverMs));
  return alone;
}

/** The addresses that apply if the user names none: the former ones, if this machine still has them. */
export function formerAddresses(identity: Identity, request: InitRequest): Partial<Pick<NodeOptions, "defaults">> {
  const { advertiseAddress: advertise, listenAddress: listen, dataPathAddress: dataPath } = identity;
  if (request.advertiseAddress !== "" || !isOwnAddress(getHost(advertise))) return {};
  const wantedListen = ["", "0.0.0.0:2377"].includes(request.listenAddress) ? listen : request.listenAddress;
  if (wantedListen === listen) return { defaults: { advertise, listen, dataPath } };
  // The advertised address follows a new --listen-addr, or other nodes would connect to an address that nothing listens on.
  const host = isAny(getHost(wantedListen)) ? getHost(advertise) : "";
  return { defaults: { advertise: host, listen, dataPath: dataPath === getHost(advertise) ? "" : dataPath } };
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
