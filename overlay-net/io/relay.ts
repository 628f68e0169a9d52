import { randomInt } from "node:crypto";
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from "node:dgram";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { crc32 } from "node:zlib";
import { assertPresent } from "../../base/assert.ts";
import { parseAddress } from "../../base/ip/ipv4.ts";
import type { RelayedPort } from "../relayed-ports.ts";
import { ownerOf } from "../share.ts";
import { allOf } from "./parallel.ts";

type Backend = RelayedPort["backends"][number];

interface Listener {
  port: RelayedPort;
  close(): void;
}

interface Conversation {
  readonly listener: Listener;
  readonly backend: Backend;
  readonly socket: UdpSocket;
  readonly timer: NodeJS.Timeout;
}

/** As long as connection tracking remembers a UDP conversation. */
const silenceMs = 120_000;
/** Keep-alives free the places of clients that have vanished. */
const tcpOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 } as const;

/** Passes TCP connections and UDP conversations from IPv6 clients on to tasks over IPv4. */
export class Relay {
  readonly #clientsMax: number;
  readonly #listeners = new Map<string, Listener>();
  readonly #connections = new Set<Socket>();
  /** The one whose client has been silent longest comes first. */
  readonly #conversations = new Map<string, Conversation>();

  /** `clientsMax` limits each protocol, so that clients cannot use up the files and memory of skeind. */
  constructor(clientsMax = 2_048) {
    this.#clientsMax = clientsMax;
  }

  /** Listens on exactly these ports; TCP connections go on in any case. Throws if one is taken, after all others have been opened. */
  async set(ports: readonly RelayedPort[]): Promise<void> {
    const wanted = new Map(ports.map((port) => [keyOf(port), port]));
    this.#keepOnly(wanted);
    const added = [...wanted].filter(([key]) => !this.#listeners.has(key));
    await allOf(
      added.map(async ([key, port]) => {
        this.#listeners.set(key, await (port.protocol === "udp" ? this.#listenUdp(port) : this.#listenTcp(port)));
      }),
    );
  }

  close(): void {
    this.#keepOnly(new Map());
    for (const client of this.#connections) abort(client);
  }

  #keepOnly(wanted: ReadonlyMap<string, RelayedPort>): void {
    for (const [key, listener] of this.#listeners) {
      listener.port = wanted.get(key) ?? { ...listener.port, backends: [] };
      if (wanted.has(key)) continue;
      listener.close();
      this.#listeners.delete(key);
    }
    for (const [key, { listener, backend }] of this.#conversations)
      if (!listener.port.backends.some((one) => isSame(one, backend))) this.#end(key);
  }

  async #listenTcp(port: RelayedPort): Promise<Listener> {
    const server = createServer(tcpOptions, (client) => this.#connect(client, listener.port));
    const listener: Listener = { port, close: () => void server.close() };
    await once(server.listen(port.publishedPort, port.address), "listening");
    server.on("error", () => {}); // One client could not be accepted.
    return listener;
  }

  #connect(client: Socket, port: RelayedPort): void {
    client.on("error", () => {}); // "close" follows.
    if (this.#connections.size >= this.#clientsMax) {
      abort(client);
      return;
    }
    const backend = choose(port, client.remoteAddress ?? "");
    const task = connect({ ...tcpOptions, host: backend.address, port: backend.port });
    this.#connections.add(client);
    task.on("error", () => abort(client));
    client.on("close", () => {
      this.#connections.delete(client);
      // After an orderly end, the task still gets what is on its way.
      if (!(client.readableEnded && task.readableEnded)) abort(task);
    });
    client.pipe(task).pipe(client);
  }

  async #listenUdp(port: RelayedPort): Promise<Listener> {
    const outer = createSocket("udp6");
    const listener: Listener = { port, close: () => void outer.close() };
    outer.on("error", () => {}); // One packet is lost.
    outer.on("message", (data, client) => {
      if (client.port === 0) return; // Nothing can be sent there.
      const { socket, backend } = this.#conversation(listener, outer, client);
      socket.send(data, backend.port, backend.address);
    });
    await once(outer.bind(port.publishedPort, port.address), "listening").catch((error: unknown) => {
      outer.close();
      throw error;
    });
    return listener;
  }

  #conversation(listener: Listener, outer: UdpSocket, client: RemoteInfo): Conversation {
    const key = `${keyOf(listener.port)} ${client.address} ${client.port}`;
    const known = this.#conversations.get(key);
    if (known !== undefined) {
      known.timer.refresh();
      this.#conversations.delete(key);
      this.#conversations.set(key, known);
      return known;
    }
    const [oldest = ""] = this.#conversations.keys();
    if (this.#conversations.size >= this.#clientsMax) this.#end(oldest);
    const backend = choose(listener.port, client.address);
    const timer = setTimeout(() => this.#end(key), silenceMs);
    const socket = createSocket("udp4", (data, sender) => {
      if (!isSame(sender, backend)) return;
      timer.refresh();
      outer.send(data, client.port, client.address);
    });
    socket.on("error", () => this.#end(key));
    const conversation = { listener, backend, socket, timer };
    this.#conversations.set(key, conversation);
    return conversation;
  }

  #end(key: string): void {
    const conversation = this.#conversations.get(key);
    this.#conversations.delete(key);
    clearTimeout(conversation?.timer);
    conversation?.socket.close();
  }
}

/** A reset keeps the other side from taking half of the data for all of it. Only a connection that is still open for writing can send one. */
function abort(socket: Socket): void {
  if (socket.connecting || !socket.writable) socket.destroy();
  else socket.resetAndDestroy();
}

function choose({ backends, isSticky }: RelayedPort, client: string): Backend {
  const index = isSticky
    ? ownerOf(
        crc32(client),
        backends.map(({ address }) => parseAddress(address)),
      )
    : randomInt(backends.length);
  return assertPresent(backends[index], "a task behind a relayed port");
}

function isSame(left: Pick<Backend, "address" | "port">, right: Backend): boolean {
  return left.address === right.address && left.port === right.port;
}

function keyOf({ protocol, address, publishedPort }: RelayedPort): string {
  return `${protocol} ${address} ${publishedPort}`;
}
