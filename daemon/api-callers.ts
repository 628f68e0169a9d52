import type { X509Certificate } from "node:crypto";
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Clock } from "../base/clock.ts";
import { SkeinError } from "../base/error.ts";
import { wait } from "../base/io/wait.ts";
import { limits, times } from "../base/limit.ts";
import type { NodePort } from "../manager/api/port.ts";
import type { Caller, Grant } from "../model/cluster/access.ts";
import type { View } from "../model/cluster/view.ts";
import { type Credential, certificateOf, grantFor, matches, takeToken } from "./api-credential.ts";
import { certifiedName } from "./certified.ts";
import { refuseWebPages, requireLocalName } from "./web-page.ts";

export interface ApiCallersOptions {
  readonly node: Pick<NodePort, "access" | "appliedRows" | "onCommit"> & {
    /** Whether this node is a manager that knows who leads. */
    readonly hasLeader: boolean;
  };
  /** Whom these CAs have certified is an admin. */
  readonly authorities: readonly X509Certificate[];
  readonly clock: Clock;
}

/** The latest caller on a connection. */
interface Session {
  readonly credential: Credential;
  readonly grant: Grant;
  readonly caller: Caller;
  /** All grants that the connection was used with: a client may send its next request while the last one is answered. */
  readonly grants: ReadonlyMap<string, Grant>;
  /** The value of `#period` when the managers confirmed the grant. */
  readonly period: number;
}

const checkMs = 1_000;
/** How long a manager that is behind the leader lets its callers wait. */
const catchUpMs = 5_000;
const retryMs = 50;
/** Longer than an election. A manager that is cut off does not learn which grants were revoked. */
const leaderlessMsMax = 15_000;

/** Says who calls the API over TCP, and ends the connections of callers whose grant holds no longer. */
export class ApiCallers {
  readonly #options: ApiCallersOptions;
  readonly #sessions = new Map<Socket, Session>();
  /** Whom a CA has certified, by connection; undefined for others. */
  readonly #admins = new WeakMap<Socket, Caller | undefined>();
  #checks: NodeJS.Timeout | undefined;
  /** Grows whenever there was no leader, because this manager may then have missed something. */
  #period = 0;
  #leaderlessSince: number | undefined;

  constructor(options: ApiCallersOptions) {
    this.#options = options;
    options.node.onCommit((changes) => {
      // No changes are listed after a snapshot, which may contain any.
      if (changes.length === 0 || changes.some(({ change }) => change.table === "grant")) this.#endInvalid();
    });
  }

  /** Whom the request is from. Throws SkeinError if they may not call, or if nobody can tell now. */
  callerOf(request: IncomingMessage): Caller | Promise<Caller> {
    const { socket } = request;
    const token = takeToken(request);
    if (token !== undefined) return this.#granted(socket, token);
    refuseWebPages(request);
    const shown = certificateOf(socket);
    if (shown !== undefined) {
      return this.#certified(socket, shown.certificate) ?? this.#granted(socket, shown.credential);
    }
    if ("encrypted" in socket) throw refuse("it needs a client certificate or a bearer token");
    requireLocalName(request);
    return { name: "localhost", role: "admin" };
  }

  /** Looks once for each connection, as dockerd does, because signatures take long to check. */
  #certified(socket: Socket, certificate: X509Certificate): Caller | undefined {
    const { authorities, clock } = this.#options;
    if (authorities.length === 0) return undefined;
    if (!this.#admins.has(socket)) {
      const name = certifiedName(certificate, authorities, clock.now());
      this.#admins.set(socket, name === undefined ? undefined : { name, role: "admin", ...placeOf(socket) });
    }
    return this.#admins.get(socket);
  }

  #granted(socket: Socket, credential: Credential): Caller | Promise<Caller> {
    const session = this.#sessions.get(socket);
    if (!this.#options.node.hasLeader) this.#period += 1;
    const isKnown = session !== undefined && session.period === this.#period && matches(credential, session.credential);
    return isKnown && !this.#isExpired(session.grant) ? session.caller : this.#ask(socket, credential);
  }

  /** Looks for the grant once this manager has all that was committed before. */
  async #ask(socket: Socket, credential: Credential): Promise<Caller> {
    const period = this.#period;
    const rows = await this.#currentRows();
    const grant = grantFor(credential, rows.grants());
    if (grant === undefined) throw refuse(`this ${nounOf(credential)} gives no access, or does no longer`);
    const { id, name, role, stacks, privileged, expiresAt } = grant;
    if (this.#isExpired(grant)) {
      throw refuse(`the access of ${name} has expired on ${new Date(expiresAt ?? 0).toISOString()}`);
    }
    const open = [...this.#sessions.values()].filter((other) => other.grant.id === id).length;
    if (open >= limits.connectionsPerCallerMax && !this.#sessions.has(socket)) {
      throw new SkeinError("BUSY", { queue: `the list of ${name}'s connections`, limit: String(open) });
    }
    const caller = {
      name,
      role,
      grantId: id,
      ...placeOf(socket),
      ...(stacks !== undefined && { stacks }),
      ...(privileged !== undefined && { privileged }),
    };
    const grants = new Map(this.#sessions.get(socket)?.grants).set(id, grant);
    this.#remember(socket, { credential, grant, caller, grants, period });
    return caller;
  }

  async #currentRows(): Promise<View> {
    const signal = AbortSignal.timeout(times.requestMs);
    const access = await this.#options.node.access(signal).catch((error: unknown) => {
      throw explained(error);
    });
    if (access.kind === "leader") return access.manager.view();
    const patience = AbortSignal.timeout(catchUpMs);
    for (;;) {
      const rows = await access.rows(signal);
      if (rows !== undefined) return rows.view();
      await wait(retryMs, patience).catch(() => {
        const reason = "this manager has not caught up with the leader, so it cannot tell who has access";
        throw new SkeinError("UNAVAILABLE", { reason: `${reason}: retry in a moment, or connect to another manager` });
      });
    }
  }

  #remember(socket: Socket, session: Session): void {
    if (socket.destroyed) return;
    if (!this.#sessions.has(socket)) socket.once("close", () => this.#forget(socket));
    this.#sessions.set(socket, session);
    this.#checks ??= setInterval(() => this.#check(), checkMs).unref();
  }

  #forget(socket: Socket): void {
    this.#sessions.delete(socket);
    if (this.#sessions.size > 0) return;
    clearInterval(this.#checks);
    this.#checks = undefined;
    this.#leaderlessSince = undefined;
  }

  #check(): void {
    const now = this.#options.clock.monotonic();
    if (this.#options.node.hasLeader) this.#leaderlessSince = undefined;
    else {
      this.#period += 1;
      this.#leaderlessSince ??= now;
    }
    const isCutOff = this.#leaderlessSince !== undefined && now - this.#leaderlessSince > leaderlessMsMax;
    if (isCutOff) for (const socket of this.#sessions.keys()) socket.destroy();
    else this.#endInvalid();
  }

  #endInvalid(): void {
    if (this.#sessions.size === 0) return;
    const rows = [...(this.#options.node.appliedRows()?.grants() ?? [])];
    const versions = new Map(rows.map(({ id, meta }) => [id, meta.version]));
    const holds = (grant: Grant): boolean => versions.get(grant.id) === grant.meta.version && !this.#isExpired(grant);
    for (const [socket, { grants }] of this.#sessions) if (![...grants.values()].every(holds)) socket.destroy();
  }

  #isExpired({ expiresAt }: Grant): boolean {
    return expiresAt !== undefined && expiresAt <= this.#options.clock.now();
  }
}

/** Where the caller sits, for the list of who changed what. */
function placeOf({ remoteAddress }: Socket): Pick<Caller, "from"> {
  return remoteAddress === undefined ? {} : { from: remoteAddress.replace(/^::ffff:(?=[\d.]+$)/, "") };
}

function nounOf({ kind }: Credential): string {
  return kind === "key" ? "certificate" : "token";
}

function refuse(reason: string): SkeinError {
  const remedy = "let an administrator of the swarm give you one with `skein access grant`";
  return new SkeinError("UNAUTHENTICATED", { reason: `the API refuses the request: ${reason}: ${remedy}` });
}

/** Only managers know grants. */
function explained(error: unknown): unknown {
  if (!(error instanceof SkeinError)) return error;
  const where = { WORKER_ONLY: "is a worker", NOT_MANAGER: "is in no swarm" }[String(error.code)];
  if (where === undefined) return error;
  const reason = `this node ${where}, so it cannot tell who has access: connect to one of the swarm's managers`;
  return new SkeinError("UNAVAILABLE", { reason }, error);
}
