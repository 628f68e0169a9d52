import { Agent, request as httpRequest, type IncomingMessage, type ServerResponse } from "node:http";
import { type Duplex, pipeline } from "node:stream";

/** The API connection and credentials of the dashboard user. */
export interface ApiAccess {
  connect(): Duplex;
  /** Returns an agent that reuses connections. Present if `connect` is expensive. */
  readonly getAgent?: () => Agent;
  /** Sent with each request. */
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Whether the header is browser-specific. These headers must be stripped, because the API rejects requests from web
 * pages.
 */
export function isBrowserHeader(name: string): boolean {
  return name === "cookie" || name === "origin" || name === "referer" || name.startsWith("sec-");
}

/** Headers that apply to this server and are not forwarded to the API. */
const hopByHopHeaders: ReadonlySet<string> = new Set(["host", "connection", "keep-alive", "authorization"]);

/** Proxies a request under `/api` to the API and streams the response back. */
export function proxyRequest(request: IncomingMessage, response: ServerResponse, api: ApiAccess): void {
  const forwardedHeaders = Object.entries(request.headers).filter(
    ([name]) => !hopByHopHeaders.has(name) && !isBrowserHeader(name),
  );
  const { method = "GET", url = "/" } = request;
  const path = url.slice("/api".length);
  const headers = { ...Object.fromEntries(forwardedHeaders), host: "skein", ...api.headers };
  const agent = api.getAgent?.() ?? new ConnectionPerRequestAgent(api);
  const upstreamRequest = httpRequest({ method, path, headers, agent });
  upstreamRequest.once("response", (upstreamResponse) => {
    response.writeHead(upstreamResponse.statusCode ?? 502, { ...upstreamResponse.headers, connection: "close" });
    response.flushHeaders();
    pipeline(upstreamResponse, response, () => undefined); // If either side fails, pipeline closes the other, so there is nothing to handle.
  });
  upstreamRequest.once("error", (error) => {
    if (response.headersSent) return void response.destroy();
    const message = `failed to reach the API: ${error.message}`;
    response.writeHead(502, { "content-type": "application/json" }).end(JSON.stringify({ message }));
  });
  response.once("close", () => upstreamRequest.destroy());
  request.pipe(upstreamRequest);
}

/** Opens a new connection for each request, so that long-lived streams do not block other requests. */
export class ConnectionPerRequestAgent extends Agent {
  readonly #api: ApiAccess;

  constructor(api: ApiAccess) {
    super();
    this.#api = api;
  }

  override createConnection(): Duplex {
    return this.#api.connect();
  }
}
