import type { Cluster } from "../../../model/cluster/cluster.ts";
import { getApiChain } from "../api-chain.ts";
import { getNodeValidity, getRenewalTime } from "../renewal.ts";
import type { ServerSubject } from "./certificate.ts";
import { generateKey } from "./key.ts";
import { createRequest } from "./request.ts";
import { createSigner, type SignerOptions } from "./signer.ts";
import { getValidity } from "./validity.ts";

export type ServerNames = Pick<ServerSubject, "names" | "addresses">;

export interface SignedServerCertificate {
  /** The certificate (PEM), followed by the chain to the previous root CAs. */
  readonly cert: string;
  readonly key: string;
  readonly renewAt: number;
  readonly notBefore?: number;
  readonly notAfter: number;
}

/**
 * Creates a key and a certificate signed by the swarm's CA, for the API over TCP. Throws UNAVAILABLE if the CA fails to
 * sign.
 */
export async function signServerCertificate(
  cluster: Cluster,
  subject: ServerNames,
  options: SignerOptions,
): Promise<SignedServerCertificate> {
  const key = generateKey();
  const requested = getNodeValidity(options.clock.now(), cluster.spec.CAConfig.NodeCertExpiry);
  const signer = createSigner(cluster, options);
  const leaf = await signer.signServer({ ...subject, request: createRequest(key), validity: requested });
  const validity = getValidity(leaf); // Use the validity of the issued certificate, because an external CA may ignore the requested validity.
  const due = getRenewalTime(validity, options.random.fraction());
  return { cert: `${leaf.trim()}\n${getApiChain(cluster)}`, key, renewAt: due, ...validity };
}
