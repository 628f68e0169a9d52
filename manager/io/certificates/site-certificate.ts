import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";

/**
 * Checks that a user-supplied certificate chain and key are valid for the hosts. If not, returns the problem and its
 * fix. The message never quotes the PEM content.
 */
export function findCertificateProblem(pem: string, hosts: readonly string[]): string | undefined {
  const parsed = parsePem(pem);
  if (parsed === undefined)
    return "contains a certificate or key that cannot be parsed; create it from valid PEM files";
  const { leaf, key } = parsed;
  if (!leaf.checkPrivateKey(key))
    return "contains a private key that does not match the first certificate; put the host's certificate first, and add its own key";
  const uncoveredHost = hosts.find((host) => !coversHost(leaf, host));
  return (
    uncoveredHost &&
    `contains a certificate that is not valid for ${uncoveredHost}; use a certificate that lists this host as a subject alternative name`
  );
}

function parsePem(pem: string): { readonly leaf: X509Certificate; readonly key: KeyObject } | undefined {
  try {
    return { leaf: new X509Certificate(pem), key: createPrivateKey(pem) };
  } catch {
    return undefined;
  }
}

/**
 * Whether the certificate is valid for the host. Like browsers, this ignores the common name and partial wildcards such
 * as "w*.example.com".
 */
function coversHost(leaf: X509Certificate, host: string): boolean {
  if (host.startsWith("*.")) return (leaf.subjectAltName ?? "").toLowerCase().split(", ").includes(`dns:${host}`);
  return leaf.checkHost(host, { subject: "never", partialWildcards: false }) !== undefined;
}
