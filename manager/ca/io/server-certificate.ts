import type { Cluster } from "../../../model/cluster/cluster.ts";
import { apiChain } from "../api-chain.ts";
import { nodeValidity, renewAt } from "../renewal.ts";
import type { ServerSubject } from "./certificate.ts";
import { newKey } from "./key.ts";
import { createRequest } from "./request.ts";
import { type SignerOptions, signerOf } from "./signer.ts";
import { validityOf } from "./validity.ts";

export type ServerNames = Pick<ServerSubject, "names" | "addresses">;

export interface SignedServerCertificate {
  /** The certificate (PEM), followed by the chain to the previous root CAs. */
  readonly cert: string;
  readonly key: string;
  readonly renewAt: number;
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
  const key = newKey();
  const wanted = nodeValidity(options.clock.now(), cluster.spec.CAConfig.NodeCertExpiry);
  const signer = signerOf(cluster, options);
  const leaf = await signer.signServer({ ...subject, request: createRequest(key), validity: wanted });
  const validity = validityOf(leaf); // An external CA may have chosen another validity.
  const due = renewAt(validity, options.random.fraction());
  return { cert: `${leaf.trim()}\n${apiChain(cluster)}`, key, renewAt: due, notAfter: validity.notAfter };
}
