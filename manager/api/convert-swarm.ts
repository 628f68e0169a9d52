import { X509Certificate } from "node:crypto";
import type * as answer from "../../model/api/responses.ts";
import type { Cluster } from "../../model/cluster/cluster.ts";
import { getSigningRoot } from "../../model/cluster/root-ca.ts";
import type { Node } from "../../model/node/node.ts";
import { convertMeta } from "./convert-meta.ts";
import { convertTls } from "./convert-node.ts";

/** The cluster as `/info` shows it; `GET /swarm` adds the join tokens. */
export function convertCluster(cluster: Cluster, nodes: Iterable<Node>): answer.Cluster {
  return {
    ...convertMeta(cluster.id, cluster.meta),
    Spec: cluster.spec,
    TLSInfo: tlsOf(cluster, nodes),
    RootRotationInProgress: cluster.nextRoot !== undefined,
    DefaultAddrPool: cluster.defaultAddressPool,
    SubnetSize: cluster.subnetSize,
    DataPathPort: cluster.dataPathPort,
  };
}

/** The cluster with its join tokens, which only users of managers may see. */
export function convertSwarm(cluster: Cluster, nodes: Iterable<Node>): answer.Swarm {
  const { worker, manager } = cluster.joinTokens;
  return { ...convertCluster(cluster, nodes), JoinTokens: { Worker: worker, Manager: manager } };
}

/**
 * The root that nodes trust, and the one whose certificates they are to have: another one while the root changes. The issuer's subject is
 * known from nodes that have such a certificate, because clients compare the bytes.
 */
function tlsOf(cluster: Cluster, nodes: Iterable<Node>): Partial<answer.TlsInfo> {
  const TrustRoot = cluster.rootCa.certificate;
  const issuerPublicKey = publicKeyOf(getSigningRoot(cluster).certificate);
  for (const { description } of nodes) {
    const tls = description?.tls;
    if (tls !== undefined && tls.issuerPublicKey === issuerPublicKey) return { ...convertTls(tls), TrustRoot };
  }
  return { TrustRoot, ...(issuerPublicKey !== undefined && { CertIssuerPublicKey: issuerPublicKey }) };
}

/** Undefined for what is no certificate. Only for display: whoever uses the certificate checks it. */
function publicKeyOf(certificate: string): string | undefined {
  try {
    return new X509Certificate(certificate).publicKey.export({ type: "spki", format: "der" }).toString("base64");
  } catch {
    return undefined;
  }
}
