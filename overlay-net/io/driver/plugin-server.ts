import { mkdirSync, renameSync, rmSync } from "node:fs";
import { type IncomingMessage, request, Server, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { retryableDriverError } from "../../../base/docker/error.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { removeStaleSocket } from "../../../base/io/stale-socket.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { contentType, encodePluginResponse, parsePluginCall } from "../../plugin-call.ts";

/**
 * Handles one call of the Docker plugin protocol. If the handler throws, the Docker Engine shows the error message to
 * the user.
 */
export type PluginMethod = (request: Readonly<Record<string, unknown>>) => unknown;

export interface PluginServerOptions {
  readonly directory: string;
  readonly name: string;
  /** The handlers by path, such as "/NetworkDriver.Join". */
  readonly methods: Readonly<Record<string, PluginMethod>>;
  readonly log: (message: string, error?: unknown) => void;
}

/**
 * Listens on the named plugin's socket. A stale socket from a killed process is replaced. Throws UNAVAILABLE if another
 * process is still listening, for example because skeind was started twice.
 */
export async function listenAsPlugin({ directory, name, methods, log }: PluginServerOptions): Promise<Server> {
  mkdirSync(directory, { recursive: true });
  const path = `${directory}/${name}.sock`;
  await removeStaleSocket(path, (reason) => new SkeinError("UNAVAILABLE", { reason }));
  const server = new PluginServer(path, async (method, body) => {
    try {
      return { status: 200, body: JSON.stringify((await dispatch(methods, method, await body)) ?? {}) };
    } catch (error) {
      log(`plugin call ${method} failed`, error);
      return { status: 500, body: JSON.stringify({ Err: getErrorMessage(error) }) };
    }
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(path, resolve);
  });
  return server;
}

/** The grace period for in-flight calls after close(). */
const closeGraceMs = 5_000;

interface Reply {
  readonly status: 200 | 500;
  readonly body: string;
}

/** Never rejects. */
type RequestHandler = (path: string, body: string | Promise<string>) => Promise<Reply>;

/**
 * The plugin's HTTP server. It never closes a connection on which the Docker Engine may be sending a call. The engine
 * would retry the interrupted call without its body, because it discards a body after writing it. A failed connection
 * attempt is harmless, because the engine then retries the complete call.
 *
 * Each container needs ten calls, and each call uses a new connection. To save CPU time, typical requests bypass
 * Node.js's HTTP server, which needs two to three times as much CPU. All other requests fall back to that server.
 */
class PluginServer extends Server {
  readonly #path: string;
  readonly #handle: RequestHandler;
  /** The connections that bypass the HTTP server. */
  readonly #fastPathSockets = new Set<Socket>();

  constructor(path: string, handler: RequestHandler) {
    super({ keepAliveTimeout: 0, headersTimeout: 0, requestTimeout: 0 }, (request, response) => {
      void this.#serve(request, response);
    });
    this.#path = path;
    this.#handle = handler;
    const [httpListener] = this.listeners("connection");
    this.removeAllListeners("connection").on("connection", (socket: Socket) => {
      this.#acceptConnection(socket, () => httpListener?.call(this, socket));
    });
    // Each response asks the engine to close the connection, so that no connection is idle when skeind stops.
    this.maxRequestsPerSocket = 1;
  }

  override closeAllConnections(): void {
    super.closeAllConnections();
    for (const socket of this.#fastPathSockets) socket.destroy();
  }

  #acceptConnection(socket: Socket, fallBackToHttp: () => void): void {
    const end = (): void => void socket.end();
    this.#fastPathSockets.add(socket);
    socket.on("error", () => undefined); // The engine aborted the call.
    socket.on("close", () => this.#fastPathSockets.delete(socket));
    socket.once("end", end);
    socket.once("data", (packet: Buffer) => {
      const call = parsePluginCall(packet);
      if (call !== undefined) {
        socket.resume(); // Keep reading to detect when the engine closes the connection.
        void this.#handle(call.path, call.body).then(
          ({ status, body }) => socket.writable && socket.write(encodePluginResponse(status, body)),
        );
        return;
      }
      this.#fastPathSockets.delete(socket);
      socket.off("end", end).pause();
      socket.unshift(packet);
      fallBackToHttp();
      socket.resume();
    });
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { status, body } = await this.#handle(request.url ?? "", readBody(request));
    response.writeHead(status, { "content-type": contentType }).end(body);
  }

  /** Stops accepting connections and completes the calls on existing connections. */
  override close(callback?: (error?: Error) => void): this {
    void this.#drainAcceptQueue().then(() => {
      super.close(callback);
      setTimeout(() => this.closeAllConnections(), closeGraceMs).unref();
    });
    return this;
  }

  /** Drains the accept queue, because closing the socket would break connections that are not yet accepted. */
  async #drainAcceptQueue(): Promise<void> {
    const closingSocketPath = `${this.#path}.closing`;
    try {
      renameSync(this.#path, closingSocketPath); // New connection attempts fail from here on.
    } catch {
      return; // The socket file was already removed, so there can be no new connections.
    }
    // Send a request to this server itself. Connections are accepted in order, so the accept queue is empty when this
    // request completes.
    await new Promise<void>((resolve) => {
      const last = request({ socketPath: closingSocketPath, method: "POST", agent: false }, (response) =>
        response.resume(),
      );
      last.on("error", () => undefined).on("close", resolve);
      last.end();
    });
    rmSync(closingSocketPath, { force: true });
  }
}

/** A call describes at most one endpoint, so its body is small. */
const maxBodyLength = 1024 * 1024;

/** The calls that the engine makes without arguments. */
const callsWithoutBody: ReadonlySet<string> = new Set([
  "/Plugin.Activate",
  "/NetworkDriver.GetCapabilities",
  "/IpamDriver.GetCapabilities",
  "/IpamDriver.GetDefaultAddressSpaces",
]);

async function readBody(request: IncomingMessage): Promise<string> {
  let body = "";
  for await (const chunk of request.setEncoding("utf8")) {
    body += String(chunk);
    if (body.length > maxBodyLength) throw new Error(`request body exceeds ${maxBodyLength} characters`);
  }
  return body;
}

async function dispatch(methods: PluginServerOptions["methods"], path: string, body: string): Promise<unknown> {
  const method = methods[path];
  // Return an empty response for a call that has no handler. This is valid for the optional calls of the protocol.
  if (method === undefined) return {};
  if (callsWithoutBody.has(path)) return await method({});
  if (body.trim() === "") throw new SkeinError("UNAVAILABLE", { reason: retryableDriverError });
  return await method(JSON.parse(body) as Record<string, unknown>); // Plugin requests are always JSON objects.
}
