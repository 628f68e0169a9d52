import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { type Duplex, duplexPair } from "node:stream";
import { isBrowserHeader } from "./api-proxy.ts";
import { getBearerToken } from "./session.ts";
import { createStaticHandler } from "./static-files.ts";
import { openTerminal } from "./terminal.ts";

/**
 * The Sec-Fetch-Dest values that browsers send when loading a page and its assets. API clients do not send this header.
 */
const assetDestinations: ReadonlySet<unknown> = new Set(["document", "script", "style", "image", "font", "manifest"]);

type RequestListener = (request: IncomingMessage, response: ServerResponse) => void;
type UpgradeListener = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

/**
 * Adds the dashboard to an API server. Users authenticate with a client certificate or an access token, which the UI
 * sends with each request. Dashboard requests are then handled like any other API request.
 */
export function addDashboard(server: Server, directory: string): void {
  const serveStatic = createStaticHandler(directory);
  // The server's existing listeners, with the types that node:http documents.
  const [serve] = server.listeners("request") as RequestListener[];
  const [upgrade] = server.listeners("upgrade") as UpgradeListener[];
  if (serve === undefined || upgrade === undefined)
    throw new Error("the API handlers must be registered before the dashboard");
  server.removeAllListeners("request").removeAllListeners("upgrade");
  server.on("request", (request: IncomingMessage, response: ServerResponse) => {
    const { url = "/", method, headers } = request;
    const isSameOrigin = headers["sec-fetch-site"] === "same-origin";
    if (url.startsWith("/api/") && isSameOrigin) {
      request.url = url.slice("/api".length);
      stripBrowserHeaders(request);
      serve(request, response);
    } else if (method === "GET" && assetDestinations.has(headers["sec-fetch-dest"])) {
      serveStatic(request, response);
    } else {
      serve(request, response);
    }
  });
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (!request.url?.startsWith("/terminal/")) return upgrade(request, socket, head);
    const isSameOrigin = request.headers.origin === `https://${request.headers.host}`;
    const api = { connect: () => connectAsCaller(request, upgrade), headers: {} };
    if (!isSameOrigin || !openTerminal(request, socket, head, api)) socket.destroy();
  });
}

/** Strips browser-specific headers, so that the API treats the request as coming from a regular client. */
function stripBrowserHeaders({ headers, rawHeaders }: IncomingMessage): void {
  for (const name of Object.keys(headers)) if (isBrowserHeader(name)) delete headers[name];
  for (let index = rawHeaders.length - 2; index >= 0; index -= 2) {
    if (headers[rawHeaders[index]?.toLowerCase() ?? ""] === undefined) rawHeaders.splice(index, 2);
  }
}

/** Opens an in-process API connection that is authenticated as the caller of `request`. */
function connectAsCaller(request: IncomingMessage, upgrade: UpgradeListener): Duplex {
  const [clientSide, serverSide] = duplexPair();
  const server = createServer().on("upgrade", (upgradeRequest: IncomingMessage, end: Duplex, head: Buffer) => {
    const token = getBearerToken(request);
    if (token !== undefined) upgradeRequest.headers.authorization = `Bearer ${token}`;
    // Reuse the browser's socket for this request. That socket identifies the caller, and is closed when the caller's
    // access is revoked.
    upgradeRequest.socket = request.socket;
    upgrade(upgradeRequest, end, head);
  });
  server.emit("connection", serverSide);
  return clientSide;
}
