import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { type Duplex, duplexPair } from "node:stream";
import { isOfBrowser } from "./api-proxy.ts";
import { pagesIn } from "./pages.ts";
import { tokenOf } from "./sessions.ts";
import { openTerminal } from "./terminal.ts";

/**
 * The Sec-Fetch-Dest values that browsers send when loading a page and its assets. API clients do not send this header.
 */
const partsOfPages: ReadonlySet<unknown> = new Set(["document", "script", "style", "image", "font", "manifest"]);

type Serve = (request: IncomingMessage, response: ServerResponse) => void;
type Upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer) => void;

/**
 * Adds the dashboard to an API server. Users authenticate with a client certificate or an access token, which the UI
 * sends with each request. Dashboard requests are then handled like any other API request.
 */
export function addDashboard(server: Server, folder: string): void {
  const servePages = pagesIn(folder);
  // The server's existing listeners, with the types that node:http documents.
  const [serve] = server.listeners("request") as Serve[];
  const [upgrade] = server.listeners("upgrade") as Upgrade[];
  if (serve === undefined || upgrade === undefined)
    throw new Error("the API handlers must be registered before the dashboard");
  server.removeAllListeners("request").removeAllListeners("upgrade");
  server.on("request", (request: IncomingMessage, response: ServerResponse) => {
    const { url = "/", method, headers } = request;
    const isOwn = headers["sec-fetch-site"] === "same-origin";
    if (url.startsWith("/api/") && isOwn) {
      request.url = url.slice("/api".length);
      asProgram(request);
      serve(request, response);
    } else if (method === "GET" && partsOfPages.has(headers["sec-fetch-dest"])) {
      servePages(request, response);
    } else {
      serve(request, response);
    }
  });
  server.on("upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (!request.url?.startsWith("/terminal/")) return upgrade(request, socket, head);
    const isOwn = request.headers.origin === `https://${request.headers.host}`;
    const api = { connect: () => callAs(request, upgrade), headers: {} };
    if (!isOwn || !openTerminal(request, socket, head, api)) socket.destroy();
  });
}

/** Strips browser-specific headers, so that the API treats the request as coming from a regular client. */
function asProgram({ headers, rawHeaders }: IncomingMessage): void {
  for (const name of Object.keys(headers)) if (isOfBrowser(name)) delete headers[name];
  for (let at = rawHeaders.length - 2; at >= 0; at -= 2) {
    if (headers[rawHeaders[at]?.toLowerCase() ?? ""] === undefined) rawHeaders.splice(at, 2);
  }
}

/** Opens an in-process API connection that is authenticated as the caller of `request`. */
function callAs(request: IncomingMessage, upgrade: Upgrade): Duplex {
  const [own, served] = duplexPair();
  const server = createServer().on("upgrade", (asked: IncomingMessage, end: Duplex, head: Buffer) => {
    const token = tokenOf(request);
    if (token !== undefined) asked.headers.authorization = `Bearer ${token}`;
    // Use the browser's socket, which identifies the caller and is closed when access is revoked.
    asked.socket = request.socket;
    upgrade(asked, end, head);
  });
  server.emit("connection", served);
  return own;
}
