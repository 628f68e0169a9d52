import { assertPresent } from "../../base/assert.ts";
import { omit } from "../../base/collections.ts";
import { getFamily } from "../../base/ip/address.ts";
import type { InitRequest } from "../../manager/api/backend.ts";
import { getValidity } from "../../manager/ca/io/validity.ts";
import type { Manager } from "../../manager/io/manager.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import { getHost } from "../../model/network/host-port.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { isWildcard } from "../api/hosts.ts";
import { signOwnCertificate } from "../certificates/self-signing.ts";
import { type Addresses, isLocalAddress } from "../host/address.ts";
import { Member } from "../member/member.ts";
import { type Identity, type RaftIdentity, writeIdentity } from "../state/identity.ts";
import { newRaftIdentity } from "../state/raft-identity.ts";
import { probeManagers } from "./probe-managers.ts";
import { type applySettings, prepareSettings } from "./recovery-settings.ts";
import { type NodeOptions, toAddressFields } from "./start-member.ts";

const recoveryTimeoutMs = 30_000;

/** The changes that `--force-new-cluster` makes to a manager's identity. */
export interface Recovery {
  readonly addresses: ReturnType<typeof toAddressFields> & Pick<Identity, "managers">;
  readonly raft: Required<Pick<RaftIdentity, "id" | "formerIds">>;
  /** The new certificate. `replaces` is the old certificate. */
  readonly signed: Pick<Identity, "certificate" | "key" | "root">;
  readonly replaces: string;
  readonly settings: Parameters<typeof applySettings>[1];
}

/**
 * Prepares `--force-new-cluster`. Throws SkeinError if the swarm still has a leader, or if this manager has never
 * received the cluster state.
 */
export async function prepareRecovery(
  { identity, manager, trust }: Member,
  { request, addresses }: { readonly request: InitRequest; readonly addresses: Addresses },
  options: NodeOptions,
): Promise<Recovery> {
  const cluster = await requireLostQuorum(manager);
  const family = getFamily(identity.dataPathAddress);
  if (getFamily(addresses.dataPath) !== family) {
    const reason = `this swarm uses IPv${family} between nodes: specify an IPv${family} address with --advertise-addr`;
    throw new SkeinError("BAD_REQUEST", { reason });
  }
  const { raft, nodeId, clusterId, role, certificate, key } = identity;
  if (raft === undefined) throw new Error("the manager's identity has no Raft ID");
  const settings = await prepareSettings(cluster, request, { ...options, credentials: () => trust.credentials });
  const members = manager?.raft.status().members ?? [];
  const formerIds = [...new Set([...(raft.formerIds ?? []), raft.id, ...members.map(({ id }) => id)])];
  // Sign a new certificate, because the old certificate may have expired while there was no quorum to renew it. Keep
  // the existing private key, because it is the key that the managers have on record. They need that record to identify
  // this node if it later misses a CA rotation.
  const previous = { key, validity: getValidity(certificate) };
  return {
    addresses: { ...toAddressFields(addresses), managers: [addresses.advertise] },
    raft: { id: newRaftIdentity().id, formerIds },
    // Sign with the new CA settings, because the previous external CA may have failed together with the other managers.
    signed: await signOwnCertificate(
      { nodeId, clusterId, role },
      { ...cluster, spec: settings.spec },
      options,
      previous,
    ),
    replaces: certificate,
    settings: { ...settings, before: cluster.spec },
  };
}

/** Restarts this node as the only manager, using its local copy of the cluster state. Containers keep running. */
export async function recover(
  member: Member,
  { addresses, raft, signed, replaces }: Recovery,
  options: NodeOptions,
): Promise<Member> {
  await member.stop();
  // Read the identity only after the node has stopped. While the node runs, autolock may rotate the Raft key and the
  // certificate may be renewed.
  const last = member.identity;
  const certificateFields = last.certificate === replaces ? signed : {};
  const identity = {
    ...last,
    ...certificateFields,
    ...addresses,
    raft: { ...omit(assertPresent(last.raft, "a manager's Raft ID"), ["replacedBy"]), ...raft },
  };
  await writeIdentity(options.stateDir, identity);
  const recoveredMember = new Member(identity, options);
  await recoveredMember.run();
  await recoveredMember.manager?.waitUntilRegistered(AbortSignal.timeout(recoveryTimeoutMs));
  return recoveredMember;
}

/**
 * Returns the node's previous addresses for use as defaults. The defaults apply only if the user specified no addresses
 * and this host still has the previous addresses.
 */
export function getPreviousAddresses(identity: Identity, request: InitRequest): Partial<Pick<NodeOptions, "defaults">> {
  const { advertiseAddress: advertise, listenAddress: listen, dataPathAddress: dataPath } = identity;
  if (request.advertiseAddress !== "" || !isLocalAddress(getHost(advertise))) return {};
  const requestedListen = ["", "0.0.0.0:2377"].includes(request.listenAddress) ? listen : request.listenAddress;
  if (requestedListen === listen) return { defaults: { advertise, listen, dataPath } };
  // If --listen-addr has changed, derive the advertised address from it again. Otherwise other nodes would connect to
  // an address that nothing listens on.
  const host = isWildcard(getHost(requestedListen)) ? getHost(advertise) : "";
  return { defaults: { advertise: host, listen, dataPath: dataPath === getHost(advertise) ? "" : dataPath } };
}

async function requireLostQuorum(manager: Manager | undefined): Promise<Cluster> {
  const cluster = manager?.store.state.cluster();
  if (manager === undefined || cluster === undefined) {
    throw new SkeinError("BAD_REQUEST", {
      reason: "this manager has not received the cluster state yet: run the recovery on another manager",
    });
  }
  const { id, members } = manager.raft.status();
  if (members.every((member) => member.learner !== (member.id === id))) return cluster; // This manager is the only voter.
  // The others may have a leader that cannot reach this manager, and the recovery would replace that leader.
  const probe = manager.hasLeader ? undefined : await probeManagers(manager, AbortSignal.timeout(recoveryTimeoutMs));
  if (probe?.Others.every(({ HasLeader }) => !HasLeader) === true) return cluster;
  // With one voter, the other manager is the leader, which cannot be demoted.
  const advice =
    members.filter(({ learner }) => !learner).length === 1
      ? "If the leader has just failed, try again in a few seconds"
      : "To remove a manager that has failed permanently, run `docker node demote` and `docker node rm`";
  throw new SkeinError("BAD_REQUEST", { reason: `cannot force a new cluster while the swarm has a leader. ${advice}` });
}
