import type { Clock } from "../../../base/clock.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { getTrustedRoots } from "../../../model/cluster/root-ca.ts";
import type { View } from "../../../model/cluster/view.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { getApiChain } from "../../ca/api-chain.ts";
import type { Signer } from "../../ca/io/signer.ts";
import { requireNotRemoved } from "../../ca/issue.ts";
import { getManagerAddresses } from "../membership/addresses.ts";

/** The state and services that a manager can use while the swarm has no leader. */
export interface LeaderlessContext {
  readonly view: View;
  readonly clock: Clock;
  readonly signer: (cluster: Cluster) => Promise<Signer>;
}

/**
 * Re-signs a manager's old certificate with the current root CA. This is for a manager that was offline during a CA
 * rotation and whose vote may be needed to elect a leader. The key, role and validity period stay the same, because
 * nothing can be stored without a leader. Returns undefined if only a leader can replace the certificate. Throws
 * UNAUTHENTICATED or FORBIDDEN.
 */
export async function reissueCertificate(
  { view, clock, signer }: LeaderlessContext,
  { request = "", expiredCertificate }: skein.v1.IssueRequest.$Properties,
): Promise<skein.v1.IssueResponse.$Properties | undefined> {
  const cluster = view.cluster();
  if (cluster === undefined || !expiredCertificate || !request) return undefined;
  const [{ readRequestKey }, { verifyPresentedCertificate }] = await Promise.all([
    import("../../ca/io/request.ts"),
    import("../../ca/io/presented-certificate.ts"),
  ]);
  const { identity, validity, isFormer, requireLatest } = verifyPresentedCertificate(
    expiredCertificate,
    readRequestKey(request),
    cluster,
  );
  const { nodeId, clusterId, role } = identity;
  const node = view.node(nodeId);
  const isMember = role === "manager" && node?.spec.Role === "manager" && node.manager !== undefined;
  if (!isFormer || !isMember || validity.notAfter < clock.now()) return undefined;
  if (clusterId !== cluster.id) {
    throw new SkeinError("FORBIDDEN", { reason: "the certificate belongs to another swarm" });
  }
  requireNotRemoved(cluster, nodeId, clock.now());
  requireLatest(node.certificate);
  const certificate = await (await signer(cluster)).sign({ ...identity, request, validity });
  return {
    ...identity,
    certificate: `${certificate.trimEnd()}\n${getApiChain(cluster)}`,
    rootCertificate: getTrustedRoots(cluster),
    managers: [...getManagerAddresses(view)],
  };
}
