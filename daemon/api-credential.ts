import { createHash, timingSafeEqual, type X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import type { Grant } from "../model/cluster/access.ts";

/** What a caller shows: the digest of a client certificate's public key, or of a bearer token. */
export interface Credential {
  readonly kind: Grant["credential"]["kind"];
  readonly digest: Buffer;
}

/**
 * Takes the bearer token out of a request, so that nobody whom the request is passed on to sees it. Another kind of authorization is dropped,
 * too.
 */
export function takeToken(request: IncomingMessage): Credential | undefined {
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

interface Shown {
  readonly certificate: X509Certificate;
  readonly credential: Credential;
}

const shown = new WeakMap<Socket, Shown>();

/** The certificate that the client has shown on this connection. TLS has proved that the client has the key, and nothing else. */
export function certificateOf(socket: Socket): Shown | undefined {
  const known = shown.get(socket);
  if (known !== undefined || !(socket instanceof TLSSocket)) return known;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return undefined;
  const key = certificate.publicKey.export({ type: "spki", format: "der" });
  const found = {
    certificate,
    credential: { kind: "key", digest: createHash("sha256").update(key).digest() },
  } as const;
  shown.set(socket, found);
  return found;
}

/** The grant for the credential. Looks at all of them, so that the time tells nothing of their digests. */
export function grantFor(credential: Credential, grants: Iterable<Grant>): Grant | undefined {
  let found: Grant | undefined;
  for (const grant of grants) {
    if (matches(credential, { kind: grant.credential.kind, digest: Buffer.from(grant.credential.digest, "hex") })) {
      found = grant;
    }
  }
  return found;
}

export function matches(one: Credential, other: Credential): boolean {
  return (
    one.digest.length === other.digest.length && timingSafeEqual(one.digest, other.digest) && one.kind === other.kind
  );
}
