import type { CaConfig, Cluster, ExternalCa, NextRoot, RootCa } from "./cluster.ts";

type RootCaFields = Pick<Cluster, "rootCa" | "nextRoot">;

/** Returns the root CA that currently signs certificates. During a CA rotation, this is the new root CA. */
export function getSigningRoot({ rootCa, nextRoot }: RootCaFields): RootCa {
  return nextRoot ?? rootCa;
}

/** Returns the root certificates (PEM) that nodes trust. The first root is the issuer of the node certificates. */
export function getTrustedRoots({ rootCa, nextRoot }: RootCaFields): string {
  return nextRoot === undefined ? rootCa.certificate : joinPem([nextRoot.certificate, rootCa.certificate]);
}

/** The effect of a CA configuration change on the root certificate. */
export type RootChange =
  /** Starts a CA rotation to `root`. `from` is the certificate of the old root CA, which cross-signed the new root. */
  | { readonly kind: "next"; readonly root: NextRoot; readonly from: string }
  /** Keeps the current root and cancels any rotation in progress. The root's key may change. */
  | { readonly kind: "stay"; readonly root: RootCa };

export interface PreparedCa {
  /**
   * The CA settings to store. They exclude the user's signing key and certificate, and include the root certificate of
   * each external CA.
   */
  readonly config: CaConfig;
  readonly root?: RootChange;
}

/** Returns the external CAs that issue certificates under the given root certificate (PEM). */
export function findExternalCasForRoot(all: readonly ExternalCa[] = [], root: string): readonly ExternalCa[] {
  return all.filter(({ CACert = "" }) => isSamePem(CACert, root));
}

export function isSamePem(left: string, right: string): boolean {
  return left === right || left.replace(/\s/g, "") === right.replace(/\s/g, "");
}

/** Concatenates PEM blocks. */
export function joinPem(blocks: readonly string[]): string {
  return blocks.map((block) => `${block.trim()}\n`).join("");
}
