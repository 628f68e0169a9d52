import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo, Server as Listener } from "node:net";
import type { Duplex } from "node:stream";
import { type ApiAccess, proxyRequest } from "./api-proxy.ts";
import { BrowserSession } from "./session.ts";
import { createStaticHandler } from "./static-files.ts";
import { openTerminal } from "./terminal.ts";

export interface DashboardOptions {
  /** The directory of the built UI. */
  readonly uiDirectory: string;
  readonly api: ApiAccess;
  /** Generates an unguessable random string. */
  readonly generateSecret: () => string;
  /** A listening socket that browsers reach at 127.0.0.1. By default, the dashboard listens on a free port. */
  readonly listener?: Listener;
}

export interface Dashboard {
  /** A one-time link that signs in one browser. */
  readonly link: string;
  /** Returns another one-time link. Browsers that are signed in stay signed in. */
  createLink(): string;
  close(): Promise<void>;
}

/** Serves the dashboard on localhost. Only a browser that opens a link gets API access. */
export async function openDashboard(options: DashboardOptions): Promise<Dashboard> {
  const { uiDirectory, api, generateSecret, listener } = options;
  const serveStatic = createStaticHandler(uiDirectory);
  const server = createServer();
  const port = await listen(server, listener);
  const host = `127.0.0.1:${port}`;
  const browserSession = new BrowserSession(host, generateSecret);
  const plainText = { "content-type": "text/plain" };
  const wrongHostMessage = `The dashboard accepts only the address http://${host}/. Open that address instead.\n`;
  server.on("request", (request: IncomingMessage, response: ServerResponse) => {
    const { url = "/", method } = request;
    if (!browserSession.hasExpectedHost(request)) response.writeHead(421, plainText).end(wrongHostMessage);
    else if (url.startsWith("/api/") && !browserSession.isAuthenticated(request)) response.writeHead(401).end();
    else if (url.startsWith("/api/")) proxyRequest(request, response, api);
    else if (url === "/open" && method === "POST") redeemTicket(request, response, browserSession);
    else serveStatic(request, response);
  });
  const terminals = new Set<Duplex>();
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    terminals.add(socket);
    socket.once("close", () => terminals.delete(socket));
    if (!browserSession.isAuthenticated(request) || !openTerminal(request, socket, head, api)) socket.destroy();
  });
  const createLink = (): string => `http://${host}/#open=${browserSession.issueTicket()}`;
  return {
    link: createLink(),
    createLink,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
        for (const socket of terminals) socket.destroy();
      }),
  };
}

const maxTicketBytes = 100;

function redeemTicket(request: IncomingMessage, response: ServerResponse, browserSession: BrowserSession): void {
  let ticket = "";
  request.setEncoding("utf8").on("data", (part: string) => {
    ticket += part;
    if (ticket.length > maxTicketBytes) request.destroy();
  });
  request.on("end", () => {
    const session = browserSession.redeem(ticket);
    response.writeHead(session === undefined ? 401 : 200, { "cache-control": "no-store" }).end(session);
  });
}

function listen(server: Server, listener: Listener | undefined): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    // The cast is safe, because the server listens on TCP.
    server.listen(listener ?? { host: "127.0.0.1", port: 0 }, () => resolve((server.address() as AddressInfo).port));
  });
}
