import { generateKey } from "../../manager/ca/io/key.ts";
import { getNodeValidity, type Validity } from "../../manager/ca/renewal.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import type { Identity } from "../state/identity.ts";
import type { NodeOptions } from "../swarm/start-member.ts";

type Subject = Pick<Identity, "nodeId" | "clusterId" | "role">;

/**
 * Signs a manager's certificate locally, without a leader. Every manager has the CA's key. `previous` is the
 * certificate being replaced, with its key.
 */
export async function signOwnCertificate(
  subject: Subject,
  cluster: Pick<Cluster, "rootCa" | "nextRoot" | "formerRoots" | "spec">,
  { clock, random }: Pick<NodeOptions, "clock" | "random">,
  previous?: { readonly key: string; readonly validity: Validity },
): Promise<Pick<Identity, "certificate" | "key" | "root">> {
  const [{ createSigner: signerOf }, { createRequest }, { getApiChain: apiChain }, { getTrustedRoots: trustedRoots }] =
    await Promise.all([
      import("../../manager/ca/io/signer.ts"),
      import("../../manager/ca/io/request.ts"),
      import("../../manager/ca/api-chain.ts"),
      import("../../model/cluster/root-ca.ts"),
    ]);
  const key = previous?.key ?? generateKey();
  const newValidity = getNodeValidity(clock.now(), cluster.spec.CAConfig.NodeCertExpiry);
  // Keep the start time of the old certificate. This manager may have been demoted while it was offline, and a start
  // time after the demotion would wrongly indicate that it had been promoted again.
  const notBefore = Math.min(newValidity.notBefore, previous?.validity.notBefore ?? newValidity.notBefore);
  const validity = { ...newValidity, notBefore };
  const signer = signerOf(cluster, { clock, random, credentials: () => ({}) });
  const certificate = await signer.sign({ ...subject, request: createRequest(key), validity });
  return { certificate: `${certificate.trimEnd()}\n${apiChain(cluster)}`, key, root: trustedRoots(cluster) };
}
