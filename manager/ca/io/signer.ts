import type { Clock, Random } from "../../../base/clock.ts";
import { SkeinError } from "../../../base/error.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { findExternalCas, getSigningRoot } from "../../../model/cluster/root-ca.ts";
import type { WorkerIdentity } from "../identity.ts";
import type { Validity } from "../renewal.ts";
import { Issuer, type ServerSubject } from "./certificate.ts";
import { ExternalSigner } from "./external-signer.ts";
import { publicKeyOf } from "./request.ts";

/** A certificate that a node asks for. `request` is the PEM of its signing request. */
export type NodeRequest = WorkerIdentity & { readonly request: string; readonly validity: Validity };

/** A certificate for a server whose clients are no nodes. `request` is the PEM of its signing request. */
export type ServerRequest = Omit<ServerSubject, "publicKey"> & { readonly request: string };

/**
 * Signs certificates for a cluster, with its root's key or by an external CA, which may choose another validity. Returns one certificate
 * (PEM): `apiChain` has those that must follow it. Throws SkeinError INVALID for a bad request, and UNAVAILABLE with the external CA's
 * reason.
 */
export interface Signer {
  sign(node: NodeRequest): Promise<string>;
  signServer(server: ServerRequest): Promise<string>;
}

export interface SignerOptions {
  readonly random: Random;
  readonly clock: Clock;
  /** This manager's own certificate and key (PEM), which an external CA may want to see. A new swarm has none yet. */
  readonly credentials: () => { readonly certificate?: string; readonly key?: string };
}

/** The signer for the root that signs now. Throws UNAVAILABLE if nobody has its key. */
export function signerOf(cluster: Pick<Cluster, "rootCa" | "nextRoot" | "spec">, options: SignerOptions): Signer {
  const root = getSigningRoot(cluster);
  const services = findExternalCas(cluster.spec.CAConfig.ExternalCAs, root.certificate);
  if (services.length > 0) return new ExternalSigner(services, root.certificate, options);
  if (root.key !== "") return new LocalSigner(new Issuer(root), options.random);
  const remedy =
    "name one with `docker swarm update --external-ca`, or replace the root with `docker swarm ca --rotate`";
  throw new SkeinError("UNAVAILABLE", {
    reason: `no external CA is known that signs for this swarm's root: ${remedy}`,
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
    return this.#issuer.sign({ ...node, publicKey: publicKeyOf(request) }, this.#random);
  }

  async signServer({ request, ...server }: ServerRequest): Promise<string> {
    return this.#issuer.signServer({ ...server, publicKey: publicKeyOf(request) }, this.#random);
  }
}
