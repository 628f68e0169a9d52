import type { IncomingMessage } from "node:http";

/**
 * Authenticates one browser per ticket. Any local process or web page can connect to the port, but only the dashboard page
 * has the session token. The page keeps the token in per-origin browser storage, and sends it with each request.
 */
export class BrowserSession {
  readonly #unusedTickets = new Set<string>();
  readonly #generateSecret: () => string;
  readonly #session: string;
  readonly #host: string;

  constructor(host: string, secret: () => string) {
    this.#generateSecret = secret;
    this.#session = secret();
    this.#host = host;
  }

  /** Returns a one-time ticket that is exchanged for the session token. */
  issueTicket(): string {
    const ticket = this.#generateSecret();
    this.#unusedTickets.add(ticket);
    return ticket;
  }

  /** Returns the session token to the first caller that presents the ticket. */
  redeem(ticket: string): string | undefined {
    return this.#unusedTickets.delete(ticket) ? this.#session : undefined;
  }

  isAuthenticated(request: IncomingMessage): boolean {
    return this.hasExpectedHost(request) && getBearerToken(request) === this.#session;
  }

  /** Checks the Host header to prevent DNS rebinding. */
  hasExpectedHost({ headers }: IncomingMessage): boolean {
    return headers.host === this.#host;
  }
}

/**
 * Extracts the token from the Authorization header, or from the subprotocol list for WebSockets, which cannot set
 * headers.
 */
export function getBearerToken({ headers }: IncomingMessage): string | undefined {
  const { authorization = "", "sec-websocket-protocol": protocols = "" } = headers;
  return /^Bearer (\S+)$/.exec(authorization)?.[1] ?? /(?:^|[,\s])bearer\.([^,\s]+)/.exec(protocols)?.[1];
}
