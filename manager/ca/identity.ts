import type { Role } from "../../model/node/node.ts";
import { asId, type ClusterId, type NodeId } from "../../model/shared/id.ts";

/** The identity in a node's certificate. */
export interface Identity {
  readonly nodeId: NodeId;
  readonly role: Role;
  readonly clusterId: ClusterId;
}

/** The common name in every node's certificate. Certificates contain no addresses, because a node's address may change. */
export const commonServerName = "skein";

/** A certificate's subject in the format of TLS libraries. A field with several values is an array. */
export interface Subject {
  readonly CN?: string | readonly string[] | undefined;
  readonly OU?: string | readonly string[] | undefined;
  readonly O?: string | readonly string[] | undefined;
}

/**
 * A restarted manager that is locked by autolock uses a certificate with the role `locked` until the user runs `swarm
 * unlock`.
 */
export type CertificateRole = Role | "locked";

/** An identity that may open a worker session. */
export interface WorkerIdentity extends Omit<Identity, "role"> {
  readonly role: CertificateRole;
}

const organizationalUnits = {
  manager: "swarm-manager",
  worker: "swarm-worker",
  locked: "skein-locked-manager",
} as const satisfies Record<CertificateRole, string>;

/** The organizational unit for a role, the same as in Swarm. */
export function getOrganizationalUnit(role: CertificateRole): string {
  return organizationalUnits[role];
}

/**
 * Parses the identity in a certificate's subject. Returns undefined if the certificate is not a node certificate. Also
 * returns undefined for the certificate of a locked manager, because that certificate must never be renewed or
 * exchanged for a manager certificate.
 */
export function parseIdentity(subject: Subject): Identity | undefined {
  const identity = parseWorkerIdentity(subject);
  return identity === undefined || identity.role === "locked" ? undefined : { ...identity, role: identity.role };
}

/** Like parseIdentity, but also accepts a locked manager's certificate. */
export function parseWorkerIdentity(subject: Subject): WorkerIdentity | undefined {
  const { CN, OU, O } = subject;
  if (typeof CN !== "string" || typeof O !== "string" || CN === "" || O === "") return undefined;
  const role = (["manager", "worker", "locked"] as const).find((candidate) => organizationalUnits[candidate] === OU);
  return role === undefined ? undefined : { nodeId: asId(CN), role, clusterId: asId(O) };
}
