import { randomUUID } from "node:crypto";
import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestOptions, request } from "node:http";
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { json, text } from "node:stream/consumers";
import { assertPresent } from "../../../base/assert.ts";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import {
  type Message,
  type Path,
  type ProbeOptions,
  requestIntervalMs,
  requestTimeoutMs,
  routeHost,
  type Sample,
  servicePorts,
  webhookPort,
} from "./paths.ts";

/*
 * Runs in the network namespace of a client, and prints each request's result and each alert as a line of JSON. Requests
 * start at a fixed rate, so that a hanging request does not hide the requests that would have followed it.
 */

type Send = (signal: AbortSignal) => Promise<void>;

const maxLifetimeMs = 600_000;
const options = JSON.parse(process.argv[2] ?? "") as ProbeOptions;
const print = (line: Sample | Message): void => console.log(JSON.stringify(line));

/** A Redis connection without timeouts or keepalives, as in most connection pools. */
class Connection {
  readonly socket: Socket;
  readonly #replies: PromiseWithResolvers<string>[] = [];

  constructor(socket: Socket) {
    this.socket = socket;
    // The socket closes after an error.
    createInterface({ input: socket })
      .on("line", (line) => this.#replies.shift()?.resolve(line))
      .on("error", () => undefined);
    socket
      .on("error", () => undefined)
      .on("close", () => {
        for (const reply of this.#replies.splice(0)) reply.reject(new Error("connection closed"));
      });
  }

  static async open({ from, service, triesAllAddresses }: Path, signal: AbortSignal): Promise<Connection> {
    const name = assertPresent(service, "the path's service");
    const addresses = from === "outside" ? [options.entryAddress] : await abortable(resolve(name), signal);
    let failure: unknown = new Error(`${name} has no address`);
    for (const address of triesAllAddresses ? addresses : addresses.slice(0, 1)) {
      try {
        return await Connection.#connect(address, servicePorts[name], signal);
      } catch (error) {
        failure = error;
      }
    }
    throw failure;
  }

  static async #connect(address: string, port: number, signal: AbortSignal): Promise<Connection> {
    const socket = connect(port, address);
    const connection = new Connection(socket.setNoDelay());
    await once(socket, "connect", { signal }).catch((error: unknown) => {
      socket.destroy();
      throw error;
    });
    return connection;
  }

  async send(command: string, expected: RegExp, signal: AbortSignal): Promise<void> {
    const reply = Promise.withResolvers<string>();
    this.#replies.push(reply);
    this.socket.write(`${command}\r\n`);
    const line = await abortable(reply.promise, signal);
    if (!expected.test(line)) throw new Error(`unexpected reply to ${command}: ${line}`);
  }
}

/** Queries the engine's resolver without a cache. */
async function resolve(name: string): Promise<readonly string[]> {
  const resolver = new Resolver({ timeout: requestTimeoutMs, tries: 1 });
  resolver.setServers(["127.0.0.11"]);
  return await resolver.resolve4(name);
}

async function sendOnce(path: Path, command: string, expected: RegExp, signal: AbortSignal): Promise<void> {
  const connection = await Connection.open(path, signal);
  await connection.send(command, expected, signal).finally(() => connection.socket.destroy());
}

/** Returns a function that reconnects only after the kernel has closed the connection. */
function keepOpen(open: (signal: AbortSignal) => Promise<Connection>): (signal: AbortSignal) => Promise<Connection> {
  let current: Promise<Connection> | undefined;
  const discard = (): void => {
    current = undefined;
  };
  return (signal) => {
    if (current === undefined) {
      current = open(signal);
      current.then(({ socket }) => socket.once("close", discard), discard);
    }
    return current;
  };
}

async function sendHttp(target: RequestOptions, body?: object): Promise<void> {
  const outgoing = request({ ...target, agent: false }).on("error", () => undefined);
  const [response] = (await once(outgoing.end(JSON.stringify(body)), "response")) as [IncomingMessage];
  const content = await text(response);
  if ((response.statusCode ?? 500) >= 300) throw new Error(`status ${response.statusCode}: ${content}`);
}

const clients: Readonly<Record<Path["client"], (path: Path) => Send>> = {
  new: (path) => (signal) => sendOnce(path, "PING", /^\+PONG$/, signal),
  persistent(path) {
    const getConnection = keepOpen((signal) => Connection.open(path, signal));
    return async (signal) => (await getConnection(signal)).send("PING", /^\+PONG$/, signal);
  },
  // A subscriber sends nothing. A second connection checks that the current task has this subscriber.
  waiting(path) {
    const subscribe = keepOpen(async (signal) => {
      const connection = await Connection.open(path, signal);
      connection.socket.write("SUBSCRIBE events\r\n");
      return connection;
    });
    return async (signal) => {
      await subscribe(signal);
      await sendOnce(path, "PUBLISH events 1", /^:[1-9]/, signal);
    };
  },
  http: () => (signal) => sendHttp({ host: options.entryAddress, headers: { host: routeHost }, signal }),
  write: () => (signal) =>
    sendHttp(
      {
        socketPath: options.apiSocket,
        method: "POST",
        path: "/configs/create",
        headers: { "content-type": "application/json" },
        signal,
      },
      { Name: randomUUID(), Data: btoa("1") },
    ),
};

if (options.webhookAddress !== undefined) {
  const server = createServer(async (incoming, response) => {
    // A manager can lose power in the middle of a request.
    const alert = (await json(incoming).catch(() => undefined)) as { kind: string; text: string } | undefined;
    if (alert?.kind === "begins") print({ at: Date.now(), text: alert.text.replaceAll("\n", " ") });
    response.end();
  });
  await once(server.listen(webhookPort, options.webhookAddress), "listening");
}
for (const path of options.paths) {
  const send = clients[path.client](path);
  setInterval(() => {
    const start = { path: path.name, sentAt: Date.now() };
    send(AbortSignal.timeout(requestTimeoutMs)).then(
      () => print({ ...start, endedAt: Date.now() }),
      (error: unknown) => print({ ...start, endedAt: Date.now(), error: getErrorMessage(error) }),
    );
  }, requestIntervalMs);
}
process.stdin.resume().on("end", () => process.exit());
setTimeout(() => process.exit(1), maxLifetimeMs);
