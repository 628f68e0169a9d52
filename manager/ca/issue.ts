import type { Instant } from "../../base/clock.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { Labels } from "../../model/cluster/meta.ts";
import type { Node, Role } from "../../model/node/node.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { NodeId } from "../../model/shared/id.ts";
import type { Identity } from "./identity.ts";
import { findDerivedToken, getTokenRole } from "./join-token.ts";

export interface IssueRequest {
  readonly cluster: Cluster;
  readonly now: Instant;
  /** The join token. It is empty for a renewal. A renewal requires `caller` instead. */
  readonly token: string;
  /** The identity in the caller's certificate, or undefined if the caller has no certificate. */
  readonly caller?: Identity;
  /** The stored node that the caller's certificate identifies. */
  readonly node?: Node;
}

export type IssueDecision =
  /** A node that is new to the cluster. Its id is computed from its public key. */
  | { readonly kind: "join"; readonly role: Role; readonly labels?: Labels }
  | { readonly kind: "renew"; readonly role: Role; readonly nodeId: NodeId };

/**
 * Decides whether a caller gets a certificate, and for which role. Uses only the token and the caller's certificate.
 * Throws SkeinError if the request is denied.
 */
export function decideIssuance({ cluster, token, caller, node, now }: IssueRequest): IssueDecision {
  const derivedToken = token === "" ? undefined : findDerivedToken(token, cluster, now);
  if (derivedToken !== undefined) return { kind: "join", role: derivedToken.role, labels: derivedToken.labels };
  if (token !== "") return { kind: "join", role: getTokenRole(token, cluster.joinTokens) };
  if (caller === undefined) throw createUnauthenticatedError();
  if (node === undefined || node.id !== caller.nodeId) {
    throw new SkeinError("FORBIDDEN", { reason: `node ${caller.nodeId} is not part of this swarm. ${rejoinHint}` });
  }
  // The new certificate carries the role in the node's current spec. A promotion or demotion therefore takes effect at
  // the next renewal.
  return { kind: "renew", nodeId: node.id, role: node.spec.Role };
}

const rejoinHint = "Leave the swarm and join again";

export function createUnauthenticatedError(): SkeinError {
  return new SkeinError("UNAUTHENTICATED", { reason: "a join token or a valid certificate is required" });
}

/** Throws FORBIDDEN if the node was removed from the cluster. */
export function requireNotRemoved(cluster: Cluster, nodeId: NodeId, now: Instant): void {
  if (!isRemoved(cluster, nodeId, now)) return;
  throw new SkeinError("FORBIDDEN", { reason: `node ${nodeId} was removed from this swarm. ${rejoinHint}` });
}

/**
 * Whether the node was removed from the cluster. The certificate of a removed node is rejected even if it has not
 * expired.
 */
export function isRemoved(cluster: Cluster, nodeId: NodeId, now: Instant): boolean {
  return cluster.removedNodes.some((removed) => removed.id === nodeId && removed.until > now);
}
