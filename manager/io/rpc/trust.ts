import tls from "node:tls";
import * as grpc from "@grpc/grpc-js";
import { relayServerName } from "../../../proto/leader-relay.ts";
import { type LocalRoute, withLocalRoute } from "../../../proto/local-route.ts";
import { commonServerName, parseIdentity } from "../../ca/identity.ts";

/** A node's certificate, private key and trusted root CA certificate, all PEM-encoded. */
export interface Credentials {
  readonly certificate: string;
  readonly key: string;
  readonly root: string;
}

/**
 * Holds the node's current credentials. The credentials can be replaced at runtime. Open connections stay open, and new
 * connections use the new credentials.
 */
export class Trust {
  /** Applies automatically to gRPC clients that use `channel`. Other clients call it before they connect. */
  readonly route: LocalRoute;
  #credentials: Credentials;
  #channel: grpc.ChannelCredentials;
  readonly #listeners = new Set<(credentials: Credentials) => void>();

  constructor(credentials: Credentials, route: LocalRoute = (address) => address) {
    this.route = route;
    this.#credentials = credentials;
    this.#channel = withLocalRoute(createManagerCredentials(credentials), route);
  }

  get credentials(): Credentials {
    return this.#credentials;
  }

  renew(credentials: Credentials): void {
    this.#credentials = credentials;
    this.#channel = withLocalRoute(createManagerCredentials(credentials), this.route);
    for (const listener of this.#listeners) listener(credentials);
  }

  /**
   * Returns the credentials for connecting to a manager. Call it for every connection, because certificates are renewed
   * at runtime.
   */
  channel(): grpc.ChannelCredentials {
    return this.#channel;
  }

  /** Calls `listener` with the new credentials after each renewal. Returns an unsubscribe function. */
  onRenewed(listener: (credentials: Credentials) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

/** The only TLS version allowed between nodes. */
export const tlsVersion = "TLSv1.3";

/**
 * Credentials for a node that has the root CA certificate but no certificate of its own yet. The server must be a
 * manager of that cluster.
 */
export function createAnonymousChannel(root: string): grpc.ChannelCredentials {
  const context = tls.createSecureContext({ ca: root, minVersion: tlsVersion });
  return grpc.ChannelCredentials.createFromSecureContext(context, { checkServerIdentity: requireManager });
}

/** Channel options for these credentials. Certificates contain the cluster's common name instead of addresses. */
export const channelNames = {
  "grpc.ssl_target_name_override": commonServerName,
  "grpc.default_authority": commonServerName,
} as const;

/** Credentials for connections to managers. */
export function createManagerCredentials({ certificate, key, root }: Credentials): grpc.ChannelCredentials {
  const context = tls.createSecureContext({ ca: root, cert: certificate, key, minVersion: tlsVersion });
  return grpc.ChannelCredentials.createFromSecureContext(context, { checkServerIdentity: requireManager });
}

/**
 * Checks that the server is a manager. A worker's certificate has the same root CA and common name, so the role must
 * also be checked.
 */
export function requireManager(host: string, certificate: tls.PeerCertificate): Error | undefined {
  const nameError = tls.checkServerIdentity(host === relayServerName ? commonServerName : host, certificate);
  if (nameError !== undefined) return nameError;
  if (parseIdentity(certificate.subject)?.role === "manager") return undefined;
  return new Error("the peer's certificate is not a manager certificate");
}
