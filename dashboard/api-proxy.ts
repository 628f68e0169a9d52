import { Agent, request as httpRequest, type IncomingMessage, type ServerResponse } from "node:http";
import { type Duplex, pipeline } from "node:stream";

/** The API connection and credentials of the dashboard user. */
export interface ApiAccess {
  connect(): Duplex;
  /** Sent with each request. */
  readonly headers: Readonly<Record<string, string>>;
}

/**
 * Whether the header is browser-specific. These headers must be stripped, because the API rejects requests from web
 * pages.
 */
export function isOfBrowser(name: string): boolean {
  return name === "cookie" || name === "origin" || name === "referer" || name.startsWith("sec-");
}

/** Headers that apply to this server and are not forwarded to the API. */
const ofConnection: ReadonlySet<string> = new Set(["host", "connection", "keep-alive", "authorization"]);

/** Proxies a request under `/api` to the API and streams the response back. */
export function passOn(request: IncomingMessage, response: ServerResponse, api: ApiAccess): void {
  const passed = Object.entries(request.headers).filter(([name]) => !ofConnection.has(name) && !isOfBrowser(name));
  const { method = "GET", url = "/" } = request;
  const path = url.slice("/api".length);
  const headers = { ...Object.fromEntries(passed), host: "skein", ...api.headers };
  const sent = httpRequest({ method, path, headers, agent: new OneEach(api) });
  sent.once("response", (answer) => {
    response.writeHead(answer.statusCode ?? 502, { ...answer.headers, connection: "close" });
    response.flushHeaders();
    pipeline(answer, response, () => undefined); // If either side fails, pipeline closes the other, so there is nothing to handle.
  });
  sent.once("error", (error) => {
    if (response.headersSent) return void response.destroy();
    const message = `failed to reach the API: ${error.message}`;
    response.writeHead(502, { "content-type": "application/json" }).end(JSON.stringify({ message }));
  });
  response.once("close", () => sent.destroy());
  request.pipe(sent);
}

/** Opens a new connection for each request, so that long-lived streams do not block other requests. */
export class OneEach extends Agent {
  readonly #api: ApiAccess;

  constructor(api: ApiAccess) {
    super();
    this.#api = api;
  }

  override createConnection(): Duplex {
    return this.#api.connect();
  }
}
