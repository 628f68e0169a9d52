import { createHash, timingSafeEqual, type X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Grant } from "../../model/cluster/access.ts";

/** A caller's credential: the digest of a client certificate's public key, or of a bearer token. */
export interface Credential {
  readonly kind: Grant["credential"]["kind"];
  readonly digest: Buffer;
}

/**
 * Extracts the bearer token. Also removes the Authorization header, regardless of its scheme, so that the header is
 * never forwarded.
 */
export function extractBearerToken(request: IncomingMessage): Credential | undefined {
  const { authorization } = request.headers;
  if (authorization === undefined) return undefined;
  delete request.headers.authorization;
  const { rawHeaders } = request;
  for (let at = rawHeaders.length - 2; at >= 0; at -= 2) {
    if (rawHeaders[at]?.toLowerCase() === "authorization") rawHeaders.splice(at, 2);
  }
  const token = /^bearer +(\S+) *$/i.exec(authorization)?.[1];
  return token === undefined ? undefined : { kind: "token", digest: createHash("sha256").update(token).digest() };
}

interface PeerCertificate {
  readonly certificate: X509Certificate;
  readonly credential: Credential;
}

const peerCertificates = new WeakMap<Socket, PeerCertificate>();

/**
 * Returns the client certificate of this connection. The certificate is not verified yet: the TLS handshake only proves
 * that the client holds the private key.
 */
export function getPeerCertificate(socket: Socket): PeerCertificate | undefined {
  const cachedCertificate = peerCertificates.get(socket);
  if (cachedCertificate !== undefined || !(socket instanceof TLSSocket)) return cachedCertificate;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  const key = certificate.publicKey.export({ type: "spki", format: "der" });
  const found = {
    certificate,
    credential: { kind: "key", digest: createHash("sha256").update(key).digest() },
  } as const;
  peerCertificates.set(socket, found);
  return found;
}

/**
 * Finds the grant for the credential. Always compares all grants, so that the response time reveals nothing about the
 * stored digests.
 */
export function findGrant(credential: Credential, grants: Iterable<Grant>): Grant | undefined {
  let found: Grant | undefined;
  for (const grant of grants) {
    if (
      isSameCredential(credential, { kind: grant.credential.kind, digest: Buffer.from(grant.credential.digest, "hex") })
    ) {
      found = grant;
    }
  }
  return found;
}

export function isSameCredential(left: Credential, right: Credential): boolean {
  return (
    left.digest.length === right.digest.length && timingSafeEqual(left.digest, right.digest) && left.kind === right.kind
  );
}
