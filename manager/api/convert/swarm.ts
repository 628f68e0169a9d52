import { X509Certificate } from "node:crypto";
import type * as answer from "../../../model/api/responses.ts";
import type { Cluster } from "../../../model/cluster/cluster.ts";
import { getSigningRoot } from "../../../model/cluster/root-ca.ts";
import type { Node } from "../../../model/node/node.ts";
import { convertMeta } from "./meta.ts";
import { convertTls } from "./node.ts";

/** Converts the cluster to the format of `/info`. `GET /swarm` adds the join tokens. */
export function convertCluster(cluster: Cluster, nodes: Iterable<Node>): answer.Cluster {
  return {
    ...convertMeta(cluster.id, cluster.meta),
    Spec: cluster.spec,
    TLSInfo: getTlsInfo(cluster, nodes),
    RootRotationInProgress: cluster.nextRoot !== undefined,
    DefaultAddrPool: cluster.defaultAddressPool,
    SubnetSize: cluster.subnetSize,
    DataPathPort: cluster.dataPathPort,
  };
}

/** Like convertCluster, but includes the join tokens, which only manager API clients may see. */
export function convertSwarm(cluster: Cluster, nodes: Iterable<Node>): answer.Swarm {
  const { worker, manager } = cluster.joinTokens;
  return { ...convertCluster(cluster, nodes), JoinTokens: { Worker: worker, Manager: manager } };
}

/**
 * Returns the trusted root CA and the issuer of new node certificates. The root CA and the issuer differ during a CA
 * rotation. The issuer's subject is copied from a node that has a certificate from that issuer, because clients compare
 * the subject byte for byte.
 */
function getTlsInfo(cluster: Cluster, nodes: Iterable<Node>): Partial<answer.TlsInfo> {
  const TrustRoot = cluster.rootCa.certificate;
  const issuerPublicKey = tryGetPublicKey(getSigningRoot(cluster).certificate);
  for (const { description } of nodes) {
    const tls = description?.tls;
    if (tls !== undefined && tls.issuerPublicKey === issuerPublicKey) return { ...convertTls(tls), TrustRoot };
  }
  return { TrustRoot, ...(issuerPublicKey !== undefined && { CertIssuerPublicKey: issuerPublicKey }) };
}

/**
 * Returns undefined for an invalid certificate. The result is only for display; the certificate is validated where it
 * is used.
 */
function tryGetPublicKey(certificate: string): string | undefined {
  try {
    return new X509Certificate(certificate).publicKey.export({ type: "spki", format: "der" }).toString("base64");
  } catch {
    return undefined;
  }
}
