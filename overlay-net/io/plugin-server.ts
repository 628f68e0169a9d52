import { mkdirSync, renameSync, rmSync } from "node:fs";
import { type IncomingMessage, request, Server, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { brokenCall } from "../../base/docker/broken-call.ts";
import { getErrorMessage, SkeinError } from "../../base/error.ts";
import { removeStaleSocket } from "../../base/io/stale-socket.ts";
import { callIn, contentType, replyTo } from "../plugin-call.ts";

/** Handles one call of the Docker plugin protocol. The engine shows the message of a thrown error. */
export type PluginMethod = (request: Readonly<Record<string, unknown>>) => unknown;

export interface PluginServerOptions {
  readonly folder: string;
  readonly name: string;
  /** The handlers by path, such as "/NetworkDriver.Join". */
  readonly methods: Readonly<Record<string, PluginMethod>>;
  readonly log: (message: string, error?: unknown) => void;
}

/**
 * Listens where the engine looks for the plugin of that name. The socket of a killed process is replaced. If another process still listens,
 * as when skeind is started twice, this throws UNAVAILABLE.
 */
export async function listenAsPlugin({ folder, name, methods, log }: PluginServerOptions): Promise<Server> {
  mkdirSync(folder, { recursive: true });
  const path = `${folder}/${name}.sock`;
  await removeStaleSocket(path);
  const server = new PluginServer(path, async (method, body) => {
    try {
      return { status: 200, body: JSON.stringify((await answer(methods, method, await body)) ?? {}) };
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

/** How long calls may go on after the server was told to close. */
const lastCallsMs = 5_000;

interface Reply {
  readonly status: 200 | 500;
  readonly body: string;
}

/** Never rejects. */
type Answering = (path: string, body: string | Promise<string>) => Promise<Reply>;

/**
 * Never closes a connection on which the engine may be sending. The engine keeps the arguments of a call until it has written them to a
 * connection. If that connection then breaks, it repeats the call without them. If it finds nobody listening, it repeats the whole call.
 *
 * Each container takes ten calls, and each call a connection. The usual kind of request is therefore answered without Node.js's HTTP server,
 * which needs two to three times the processor time for it; that server gets all others.
 */
class PluginServer extends Server {
  readonly #path: string;
  readonly #answer: Answering;
  /** The connections that the HTTP server knows nothing of. */
  readonly #plain = new Set<Socket>();

  constructor(path: string, answering: Answering) {
    super({ keepAliveTimeout: 0, headersTimeout: 0, requestTimeout: 0 }, (request, response) => {
      void this.#serve(request, response);
    });
    this.#path = path;
    this.#answer = answering;
    const [byHttp] = this.listeners("connection");
    this.removeAllListeners("connection").on("connection", (socket: Socket) => {
      this.#meet(socket, () => byHttp?.call(this, socket));
    });
    // Each answer tells the engine to close the connection, and Node.js leaves that to the engine. So no connection is idle when skeind stops.
    this.maxRequestsPerSocket = 1;
  }

  override closeAllConnections(): void {
    super.closeAllConnections();
    for (const socket of this.#plain) socket.destroy();
  }

  #meet(socket: Socket, handOver: () => void): void {
    const end = (): void => void socket.end();
    this.#plain.add(socket);
    socket.on("error", () => undefined); // The engine has given up the call.
    socket.on("close", () => this.#plain.delete(socket));
    socket.once("end", end);
    socket.once("data", (packet: Buffer) => {
      const call = callIn(packet);
      if (call !== undefined) {
        socket.resume(); // To hear when the engine closes the connection.
        void this.#answer(call.path, call.body).then(
          ({ status, body }) => socket.writable && socket.write(replyTo(status, body)),
        );
        return;
      }
      this.#plain.delete(socket);
      socket.off("end", end).pause();
      socket.unshift(packet);
      handOver();
      socket.resume();
    });
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { status, body } = await this.#answer(request.url ?? "", bodyOf(request));
    response.writeHead(status, { "content-type": contentType }).end(body);
  }

  /** Accepts no more connections, and answers the calls on those that exist. */
  override close(callback?: (error?: Error) => void): this {
    void this.#acceptLast().then(() => {
      super.close(callback);
      setTimeout(() => this.closeAllConnections(), lastCallsMs).unref();
    });
    return this;
  }

  /** Closing the socket would break connections that the engine has opened and this process has not accepted yet. */
  async #acceptLast(): Promise<void> {
    const hidden = `${this.#path}.closing`;
    try {
      renameSync(this.#path, hidden); // From now on the engine finds nobody.
    } catch {
      return; // Somebody has removed the socket's file, so nobody can have connected since.
    }
    // Connections are accepted in their order, so this one is the last.
    await new Promise<void>((resolve) => {
      const last = request({ socketPath: hidden, method: "POST", agent: false }, (response) => response.resume());
      last.on("error", () => undefined).on("close", resolve);
      last.end();
    });
    rmSync(hidden, { force: true });
  }
}

/** A call describes one endpoint at most, so it is short. */
const bodyLengthMax = 1024 * 1024;

/** The calls that the engine makes without arguments. */
const bareCalls: ReadonlySet<string> = new Set([
  "/Plugin.Activate",
  "/NetworkDriver.GetCapabilities",
  "/IpamDriver.GetCapabilities",
  "/IpamDriver.GetDefaultAddressSpaces",
]);

async function bodyOf(request: IncomingMessage): Promise<string> {
  let body = "";
  for await (const chunk of request.setEncoding("utf8")) {
    body += String(chunk);
    if (body.length > bodyLengthMax) throw new Error(`a call has at most ${bodyLengthMax} characters`);
  }
  return body;
}

async function answer(methods: PluginServerOptions["methods"], path: string, body: string): Promise<unknown> {
  const method = methods[path];
  if (method === undefined) return {}; // Some calls of the protocol are optional. An empty answer means "nothing to add".
  if (bareCalls.has(path)) return await method({});
  if (body.trim() === "") throw new SkeinError("UNAVAILABLE", { reason: brokenCall });
  return await method(JSON.parse(body) as Record<string, unknown>); // The shape of the plugin protocol.
}
