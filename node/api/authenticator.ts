import type { X509Certificate } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Clock } from "../../base/clock.ts";
import { wait } from "../../base/io/wait.ts";
import type { NodeBackend } from "../../manager/api/backend.ts";
import { type Caller, type Grant, getExpiry, isUseUnrecorded, unusedGrantDays } from "../../model/cluster/access.ts";
import type { View } from "../../model/cluster/view.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { limits, times } from "../../model/shared/limit.ts";
import { rejectBrowserRequests, requireLocalHostHeader } from "./browser-guard.ts";
import { verifyClientCertificate } from "./client-certificate.ts";
import { type Credential, extractBearerToken, findGrant, getPeerCertificate, isSameCredential } from "./credential.ts";

export interface ApiAuthenticatorOptions {
  readonly node: Pick<NodeBackend, "access" | "appliedRows" | "onCommit"> & {
    /** Whether this node is a manager with a known leader. */
    readonly hasLeader: boolean;
  };
  /** Clients with a certificate signed by one of these CAs get the admin role. */
  readonly authorities: readonly X509Certificate[];
  readonly clock: Clock;
  /** Asks the leader to update the grant's `lastUsedAt`. Must not throw. */
  readonly recordUse: (grant: Grant) => void;
}

/** The authentication state of a connection, including its most recent caller. */
interface Session {
  readonly credential: Credential;
  readonly grant: Grant;
  readonly caller: Caller;
  /**
   * All access grants that were used on the connection. Several grants can be in use at once, because a client may send
   * a request while an earlier response is still in progress.
   */
  readonly grants: ReadonlyMap<string, Grant>;
  /** The value that `#epoch` had when the grant was last verified against the cluster state. */
  readonly epoch: number;
}

const checkIntervalMs = 1_000;
/** How long requests wait for a lagging manager to catch up with the leader. */
const catchUpTimeoutMs = 5_000;
const retryMs = 50;
/**
 * How long connections stay open while there is no leader. This is longer than a normal election. Connections must
 * close eventually, because a partitioned manager does not receive grant revocations.
 */
const maxLeaderlessMs = 15_000;
/** The routes with which callers can end their own access. */
const accessChangeUrl = /^(?:\/v[\d.]+)?\/skein\/v1\/(?:login|oidc|access(?:\/[^/?]+)?)$/;

/** Authenticates API clients on TCP, and closes their connections when their grant is revoked or expires. */
export class ApiAuthenticator {
  readonly #options: ApiAuthenticatorOptions;
  readonly #sessions = new Map<Socket, Session>();
  /**
   * Caches the result of client certificate verification for each connection. The value is an admin caller if a trusted
   * CA signed the certificate, and undefined otherwise.
   */
  readonly #adminCallerBySocket = new WeakMap<Socket, Caller | undefined>();
  /** The response to the latest request on each connection that changes grants or sessions. */
  readonly #accessChangeBySocket = new WeakMap<Socket, ServerResponse>();
  #checkTimer: NodeJS.Timeout | undefined;
  /**
   * Incrementing this counter forces all grants to be verified again. The counter is incremented whenever there is no
   * leader, because this manager may then miss changes to grants.
   */
  #epoch = 0;
  #leaderlessSince: number | undefined;

  constructor(options: ApiAuthenticatorOptions) {
    this.#options = options;
    options.node.onCommit((changes) => {
      // An empty list of changes means that a snapshot was installed. The snapshot may have changed any grant.
      if (changes.length === 0 || changes.some(({ change }) => change.table === "grant")) this.#closeRevokedSessions();
    });
  }

  /**
   * Authenticates the request. Throws SkeinError if the caller has no access, or if access cannot be verified right
   * now.
   */
  authenticate(request: IncomingMessage): Caller | Promise<Caller> {
    const { socket } = request;
    const token = extractBearerToken(request);
    if (token !== undefined) return this.#authenticateByGrant(socket, token);
    rejectBrowserRequests(request);
    const clientCertificate = getPeerCertificate(socket);
    if (clientCertificate !== undefined) {
      return (
        this.#authenticateByCa(socket, clientCertificate.certificate) ??
        this.#authenticateByGrant(socket, clientCertificate.credential)
      );
    }
    if ("encrypted" in socket) throw unauthenticatedError("a client certificate or bearer token is required");
    requireLocalHostHeader(request);
    return { name: "localhost", role: "admin" };
  }

  /** Lets the caller of a request such as a logout receive the response, although the request revokes the caller. */
  trackAccessChange({ method, url = "", socket }: IncomingMessage, response: ServerResponse): void {
    if (method !== "GET" && accessChangeUrl.test(url)) this.#accessChangeBySocket.set(socket, response);
  }

  /** Verifies the certificate once per connection, as dockerd does, because signature checks are slow. */
  #authenticateByCa(socket: Socket, certificate: X509Certificate): Caller | undefined {
    const { authorities, clock } = this.#options;
    if (authorities.length === 0) return undefined;
    if (!this.#adminCallerBySocket.has(socket)) {
      const name = verifyClientCertificate(certificate, authorities, clock.now());
      this.#adminCallerBySocket.set(
        socket,
        name === undefined ? undefined : { name, role: "admin", ...getClientAddress(socket) },
      );
    }
    return this.#adminCallerBySocket.get(socket);
  }

  #authenticateByGrant(socket: Socket, credential: Credential): Caller | Promise<Caller> {
    const session = this.#sessions.get(socket);
    if (!this.#options.node.hasLeader) this.#epoch += 1;
    const isGrantCached =
      session !== undefined && session.epoch === this.#epoch && isSameCredential(credential, session.credential);
    const isCurrent =
      isGrantCached && !this.#isExpired(session.grant) && !isUseUnrecorded(session.grant, this.#options.clock.now());
    return isCurrent ? session.caller : this.#lookUpGrant(socket, credential);
  }

  /** Waits until this manager has applied all committed Raft entries, and then looks up the grant. */
  async #lookUpGrant(socket: Socket, credential: Credential): Promise<Caller> {
    const epoch = this.#epoch;
    const rows = await this.readCurrentState();
    const grant = findGrant(credential, rows.grants());
    if (grant === undefined) {
      const hasSignIn = [...rows.grants()].some(({ oidc }) => oidc !== undefined);
      const hint = hasSignIn ? `${loginHint}, or ${grantHint}` : grantHint;
      throw unauthenticatedError(`the ${describeCredential(credential)} is invalid or has been revoked`, hint);
    }
    const { id, name, role, stacks, privileged } = grant;
    if (this.#isExpired(grant)) {
      const hint = grant.session === undefined ? grantHint : loginHint;
      const time = new Date(getExpiry(grant) ?? 0).toISOString();
      const cause = grant.expiresAt === undefined ? `, after ${unusedGrantDays} days without use` : "";
      throw unauthenticatedError(`access for ${name} expired at ${time}${cause}`, hint);
    }
    if (isUseUnrecorded(grant, this.#options.clock.now())) this.#options.recordUse(grant);
    const openConnectionCount = [...this.#sessions.values()].filter((other) => other.grant.id === id).length;
    if (openConnectionCount >= limits.connectionsPerCallerMax && !this.#sessions.has(socket)) {
      throw new SkeinError("BUSY", { queue: `the connection list for ${name}`, limit: String(openConnectionCount) });
    }
    const caller = {
      name,
      role,
      ...(grant.session === undefined ? { grantId: id } : { grantId: grant.session.grantId, sessionId: id }),
      ...getClientAddress(socket),
      ...(stacks !== undefined && { stacks }),
      ...(privileged !== undefined && { privileged }),
    };
    const grants = new Map(this.#sessions.get(socket)?.grants).set(id, grant);
    this.#addSession(socket, { credential, grant, caller, grants, epoch });
    return caller;
  }

  async readCurrentState(): Promise<View> {
    const signal = AbortSignal.timeout(times.requestMs);
    const access = await this.#options.node.access(signal).catch((error: unknown) => {
      throw explainNonManager(error);
    });
    if (access.kind === "leader") return access.manager.view();
    const timeout = AbortSignal.timeout(catchUpTimeoutMs);
    for (;;) {
      const rows = await access.rows(signal);
      if (rows !== undefined) return rows.view();
      await wait(retryMs, timeout).catch(() => {
        const reason = "cannot verify access, because this manager has not caught up with the leader";
        throw new SkeinError("UNAVAILABLE", { reason: `${reason}: retry in a moment, or connect to another manager` });
      });
    }
  }

  #addSession(socket: Socket, session: Session): void {
    if (socket.destroyed) return;
    if (!this.#sessions.has(socket)) socket.once("close", () => this.#removeSession(socket));
    this.#sessions.set(socket, session);
    this.#checkTimer ??= setInterval(() => this.#checkSessions(), checkIntervalMs).unref();
  }

  #removeSession(socket: Socket): void {
    this.#sessions.delete(socket);
    if (this.#sessions.size > 0) return;
    clearInterval(this.#checkTimer);
    this.#checkTimer = undefined;
    this.#leaderlessSince = undefined;
  }

  #checkSessions(): void {
    const now = this.#options.clock.monotonic();
    if (this.#options.node.hasLeader) this.#leaderlessSince = undefined;
    else {
      this.#epoch += 1;
      this.#leaderlessSince ??= now;
    }
    const isPartitioned = this.#leaderlessSince !== undefined && now - this.#leaderlessSince > maxLeaderlessMs;
    if (isPartitioned) for (const socket of this.#sessions.keys()) socket.destroy();
    else this.#closeRevokedSessions();
  }

  #closeRevokedSessions(): void {
    if (this.#sessions.size === 0) return;
    const rows = [...(this.#options.node.appliedRows()?.grants() ?? [])];
    // A grant that replaces another grant has a new ID.
    const validIds = new Set(rows.filter((grant) => !this.#isExpired(grant)).map(({ id }) => id));
    const isValid = ({ id }: Grant): boolean => validIds.has(id);
    for (const [socket, { grants }] of this.#sessions) if (![...grants.values()].every(isValid)) this.#close(socket);
  }

  #close(socket: Socket): void {
    const response = this.#accessChangeBySocket.get(socket);
    // A response has no socket while an earlier response, such as a log stream, is in progress. A request with an
    // incomplete body must not take effect after the revocation.
    if (response?.socket === socket && response.req.complete && !response.headersSent) {
      response.setHeader("connection", "close");
      this.#removeSession(socket);
    } else socket.destroy();
  }

  #isExpired(grant: Grant): boolean {
    const expiresAt = getExpiry(grant);
    return expiresAt !== undefined && expiresAt <= this.#options.clock.now();
  }
}

/** Returns the client's address for the audit log. */
export function getClientAddress({ remoteAddress }: Socket): Pick<Caller, "from"> {
  return remoteAddress === undefined ? {} : { from: remoteAddress.replace(/^::ffff:(?=[\d.]+$)/, "") };
}

function describeCredential({ kind }: Credential): string {
  return kind === "key" ? "certificate" : "token";
}

const grantHint = "ask a swarm administrator to run `skein access grant`";
const loginHint = "run `skein login`";

function unauthenticatedError(reason: string, hint: string = grantHint): SkeinError {
  return new SkeinError("UNAUTHENTICATED", { reason: `authentication failed: ${reason}: ${hint}` });
}

/**
 * Rewords the "not a manager" error for API clients. Only managers store access grants, so other nodes cannot
 * authenticate clients.
 */
function explainNonManager(error: unknown): unknown {
  if (!(error instanceof SkeinError)) return error;
  const nodeState = { WORKER_ONLY: "is a worker", NOT_MANAGER: "is not part of a swarm" }[String(error.code)];
  if (nodeState === undefined) return error;
  const reason = `cannot verify access, because this node ${nodeState}: connect to a swarm manager`;
  return new SkeinError("UNAVAILABLE", { reason }, error);
}
