import type { Clock, Random } from "../../../base/clock.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { findExternalCasForRoot, getSigningRoot } from "../../../model/cluster/root-ca.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { WorkerIdentity } from "../identity.ts";
import type { Validity } from "../renewal.ts";
import { Issuer, type ServerSubject } from "./certificate.ts";
import { ExternalSigner } from "./external-signer.ts";
import { readRequestKey } from "./request.ts";

/** A request for a node certificate. `request` is the signing request in PEM. */
export type NodeRequest = WorkerIdentity & { readonly request: string; readonly validity: Validity };

/** A request for an API server certificate. `request` is the signing request in PEM. */
export type ServerRequest = Omit<ServerSubject, "publicKey"> & { readonly request: string };

/**
 * Signs a cluster's certificates with the root key or through an external CA. An external CA may choose a different
 * validity period. Returns a single certificate (PEM); `getApiChain` provides its chain. Throws SkeinError INVALID for
 * a bad request, and UNAVAILABLE if the external CA fails.
 */
export interface Signer {
  sign(node: NodeRequest): Promise<string>;
  signServer(server: ServerRequest): Promise<string>;
}

export interface SignerOptions {
  readonly random: Random;
  readonly clock: Clock;
  /**
   * Returns this manager's certificate and key (PEM), for client authentication to an external CA. A new swarm has none
   * yet.
   */
  readonly credentials: () => { readonly certificate?: string; readonly key?: string };
}

/** Returns the signer for the active root CA. Throws UNAVAILABLE if there is neither a key nor an external CA. */
export function createSigner(cluster: Pick<Cluster, "rootCa" | "nextRoot" | "spec">, options: SignerOptions): Signer {
  const root = getSigningRoot(cluster);
  const services = findExternalCasForRoot(cluster.spec.CAConfig.ExternalCAs, root.certificate);
  if (services.length > 0) return new ExternalSigner(services, root.certificate, options);
  if (root.key !== "") return new LocalSigner(new Issuer(root), options.random);
  const hint =
    "add an external CA with `docker swarm update --external-ca`, or replace the root with `docker swarm ca --rotate`";
  throw new SkeinError("UNAVAILABLE", {
    // The message must not contain the word "certificate". Otherwise nodes treat the failure as a TLS error and stop
    // retrying.
    reason: `no external CA is configured for this swarm's root CA: ${hint}`,
  });
}

/** Signs with the root's own key. */
class LocalSigner implements Signer {
  readonly #issuer: Issuer;
  readonly #random: Random;

  constructor(issuer: Issuer, random: Random) {
    this.#issuer = issuer;
    this.#random = random;
  }

  async sign({ request, ...node }: NodeRequest): Promise<string> {
    return this.#issuer.sign({ ...node, publicKey: readRequestKey(request) }, this.#random);
  }

  async signServer({ request, ...server }: ServerRequest): Promise<string> {
    return this.#issuer.signServer({ ...server, publicKey: readRequestKey(request) }, this.#random);
  }
}
