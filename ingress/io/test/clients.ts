import { once } from "node:events";
import { connect } from "node:http2";
import { Agent, request } from "node:https";
import { WebSocket } from "ws";

export interface ClientOptions {
  /** The proxy's address and HTTPS port. */
  readonly origin: string;
  readonly host: string;
  /** The certificate to trust. */
  readonly ca: string;
}

interface ClientRequest {
  readonly method: string;
  readonly path: string;
  readonly body?: Buffer | undefined;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A client with one connection. It never repeats a request. */
export interface Client {
  /** Resolves with the status. If there is no response, resolves with the error message instead. */
  send(request: ClientRequest): Promise<number | string>;
  close(): void;
}

export const clients = {
  "HTTP/1.1": createHttp1Client,
  "HTTP/2": (options: ClientOptions): Client =>
    createHttp2Client(options, (body) => (body === undefined ? {} : { "content-length": String(body.length) })),
  gRPC: (options: ClientOptions): Client =>
    createHttp2Client(options, () => ({ "content-type": "application/grpc", te: "trailers" })),
  WebSocket: createWebSocketClient,
} as const;

function createHttp1Client({ origin, host, ca }: ClientOptions, agent = createAgent()): Client {
  return {
    send: ({ method, path, body, headers }) =>
      new Promise((resolve) => {
        const outgoing = request(`https://${origin}${path}`, { method, agent, ca, headers: { host, ...headers } });
        outgoing.on("error", ({ message }) => resolve(message));
        outgoing.on("response", (response) => response.resume().on("close", () => resolve(response.statusCode ?? 0)));
        outgoing.end(body);
      }),
    close: () => agent.destroy(),
  };
}

function createAgent(): Agent {
  return new Agent({ keepAlive: true, maxSockets: 1 });
}

function createHttp2Client(
  { origin, host, ca }: ClientOptions,
  getHeaders: (body: Buffer | undefined) => Readonly<Record<string, string>>,
): Client {
  const session = connect(`https://${origin}`, { servername: host, ca }).on("error", () => undefined);
  return {
    send: ({ method, path, body, headers }) =>
      new Promise((resolve) => {
        const stream = session.request({
          ":method": method,
          ":path": path,
          ":authority": host,
          ...getHeaders(body),
          ...headers,
        });
        stream.on("error", ({ message }) => resolve(message));
        stream.on("response", (response) => resolve(response[":status"] ?? 0));
        stream.on("close", () => resolve("closed"));
        stream.resume();
        if (!stream.writableEnded) stream.end(body);
      }),
    close: () => session.destroy(),
  };
}

/** Opens a WebSocket for a GET request. Other requests are sent as HTTP/1.1, and leave the connection open for reuse. */
function createWebSocketClient(options: ClientOptions): Client {
  const { origin, host, ca } = options;
  const agent = createAgent();
  const http1 = createHttp1Client(options, agent);
  return {
    async send(request) {
      if (request.method !== "GET") return await http1.send(request);
      const socket = new WebSocket(`wss://${origin}${request.path}`, { agent, ca, headers: { host } });
      try {
        await once(socket, "open");
        socket.terminate();
        return 101;
      } catch (error) {
        const [, status] = /Unexpected server response: (\d+)/.exec(String(error)) ?? [];
        return status === undefined ? String(error) : Number(status);
      }
    },
    close: http1.close,
  };
}
