import { randomInt } from "node:crypto";
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { createServer, type Server, type Socket as Stream } from "node:net";
import { abortable } from "../../../base/io/abortable.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { limits } from "../../../model/shared/limit.ts";
import {
  type DnsAnswer,
  encodeFormatError,
  encodeResponse,
  getForwardingDeniedResponse,
  resolveClusterName,
} from "../../dns/answer.ts";
import { FairLimiter } from "../../dns/fair-limiter.ts";
import { type DnsQuery, parseQuery } from "../../dns/message.ts";
import type { Zone } from "../../dns/zone.ts";
import { resolverPorts } from "../../nft/resolver-rules.ts";
import { openBoundSocket, runInNamespace } from "../kernel/ffi.ts";
import { serveStream } from "./tcp-stream.ts";
import { type DnsRequest, queryUpstream, type UpstreamOptions } from "./upstream.ts";

/** How long a query waits for the first assignments. */
const zoneTimeoutMs = 4_000;
/** How long a query waits for the nftables rules of a starting container. */
const rulesTimeoutMs = 2_000;

export interface ResolverOptions extends UpstreamOptions {
  /** Resolves when the first assignments arrive. Queries that are received during startup wait for this promise. */
  readonly zone: () => Promise<Zone>;
  /**
   * Resolves when the client's nftables rules are in place. The client needs these rules to connect to a virtual IP.
   */
  readonly ready: (client: string) => Promise<void>;
  /** Returns whether the client's container also has egress through a non-Skein network. */
  readonly hasOtherEgress: (client: string) => boolean;
}

export interface Listener {
  close(): Promise<void>;
}

/**
 * The DNS server for this node's tasks. It identifies each client by its address. A client can resolve only the cluster
 * names on its own networks.
 */
export class Resolver {
  readonly #options: ResolverOptions;
  readonly #queryLimiter = new FairLimiter({
    perClientMax: limits.dnsQueriesPerTaskMax,
    totalMax: limits.dnsQueriesMax,
  });
  readonly #connectionLimiter = new FairLimiter({
    perClientMax: limits.dnsConnectionsPerTaskMax,
    totalMax: limits.dnsConnectionsMax,
  });
  /** Aborted when the first assignments have arrived. */
  readonly #assigned = new AbortController();
  #host: { readonly address: string; readonly port: number; readonly listener: Listener } | undefined;
  readonly #listeners = new Set<Listener>();

  constructor(options: ResolverOptions) {
    this.#options = options;
    options.zone().then(
      () => this.#assigned.abort(),
      () => {}, // If the promise rejects, no assignments will ever arrive.
    );
  }

  /**
   * Listens on the first free port in `ports` at the given host address, and closes any listener on a previous address.
   * Resolves to the port, or rejects if all ports are in use.
   */
  async listen(address: string, ports: readonly number[] = resolverPorts): Promise<number> {
    if (this.#host?.address === address) return this.#host.port;
    await this.#host?.listener.close();
    this.#host = undefined;
    for (const port of ports) {
      try {
        this.#host = { address, port, listener: await this.#startServers({ address, port }, (client) => client) };
        return port;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
      }
    }
    throw new Error(`failed to start the DNS resolver: ports ${ports.join(", ")} are all in use; free one of them`);
  }

  /**
   * Serves DNS in a network namespace until the listener is closed. The server listens on port 53 of all addresses. The
   * callback maps a sender's address to the client's mesh address.
   */
  async listenIn(namespace: string, getClient: (sender: string) => string | undefined): Promise<Listener> {
    const [datagrams, streams] = runInNamespace(namespace, () => [
      openBoundSocket("datagram", 53),
      openBoundSocket("stream", 53),
    ]);
    return await this.#startServers({ datagrams, streams }, (sender) => getClient(sender) ?? sender);
  }

  async close(): Promise<void> {
    this.#host = undefined;
    this.#connectionLimiter.clear();
    this.#queryLimiter.clear();
    await Promise.all([...this.#listeners].map((listener) => listener.close()));
  }

  async #startServers(target: BindTarget, getClient: (sender: string) => string): Promise<Listener> {
    const socket = createSocket("udp4");
    const server = createServer({ allowHalfOpen: true }, (stream) => this.#serve(stream, getClient));
    socket.on("message", (message, sender) => {
      this.handleQuery(message, getClient(sender.address), "udp").then(
        (reply) => reply !== undefined && send(socket, reply, sender),
        () => {}, // There are no errors to handle, because the handler never rejects.
      );
    });
    try {
      await bindSocket(socket, target);
      await startListening(server, target);
    } catch (error) {
      socket.close();
      server.close();
      throw error;
    }
    socket.on("error", () => {}); // If a response cannot be delivered, the client retries.
    server.on("error", () => {}); // If a connection cannot be accepted, the client reconnects.
    const listener = {
      close: async (): Promise<void> => {
        if (!this.#listeners.delete(listener)) return;
        await Promise.all([
          new Promise<void>((resolve) => socket.close(resolve)),
          new Promise<void>((resolve) => server.close(() => resolve())),
        ]);
      },
    };
    this.#listeners.add(listener);
    return listener;
  }

  /** Returns undefined if no response should be sent. Never rejects. */
  async handleQuery(
    message: Uint8Array,
    client: string,
    protocol: DnsRequest["protocol"],
  ): Promise<Uint8Array | undefined> {
    const query = parseQuery(message);
    if (query === undefined) return encodeFormatError(message);
    // With a counter, a client that repeats a sequence of queries could always get the same first address.
    const options = { protocol, rotation: randomInt(2 ** 16) };
    const evictionController = new AbortController();
    const release = this.#queryLimiter.acquire(client, () => evictionController.abort());
    if (release === undefined) return encodeResponse(query, { code: "refused" }, options);
    try {
      const answer = await this.#resolve({ query, message, protocol }, client, evictionController.signal);
      return answer instanceof Uint8Array ? answer : encodeResponse(query, answer, options);
    } catch {
      // The query was evicted in favor of another client's query, or the resolver is closing.
      return encodeResponse(query, { code: "serverFailure" }, options);
    } finally {
      release();
    }
  }

  /**
   * Resolves to an answer for a cluster name, or to the raw response of an upstream nameserver. Rejects when the signal
   * aborts.
   */
  async #resolve(
    request: DnsRequest & { readonly query: DnsQuery },
    client: string,
    signal: AbortSignal,
  ): Promise<DnsAnswer | Uint8Array> {
    const zone = await this.#waitForZone(signal);
    if (zone === undefined) return { code: "serverFailure" };
    const clusterAnswer = resolveClusterName(zone, client, request.query);
    if (clusterAnswer !== undefined) {
      if (hasRecords(clusterAnswer)) await this.#waitForRules(client, signal);
      return clusterAnswer;
    }
    const denial = getForwardingDeniedResponse(zone, client, this.#options.hasOtherEgress);
    return denial ?? (await queryUpstream(request, this.#options, signal)) ?? { code: "serverFailure" };
  }

  /** Resolves to the DNS zone, or to undefined if the first assignments do not arrive in time. */
  async #waitForZone(signal: AbortSignal): Promise<Zone | undefined> {
    const assigned = this.#assigned.signal;
    if (!assigned.aborted) await withTimeout(zoneTimeoutMs, signal, (deadline) => waitForAnyAbort(assigned, deadline));
    return assigned.aborted ? this.#options.zone() : undefined;
  }

  /**
   * Waits for the task's nftables rules. Without the rules, the task could not connect to the virtual IP in the DNS
   * response.
   */
  async #waitForRules(client: string, signal: AbortSignal): Promise<void> {
    const ready = this.#options.ready(client);
    // After a timeout, send the response anyway, because the rules may be in place by the time the task connects.
    await withTimeout(rulesTimeoutMs, signal, (deadline) => abortable(ready, deadline)).catch(() => {});
  }

  #serve(stream: Stream, getClient: (sender: string) => string): void {
    const client = getClient(stream.remoteAddress ?? ""); // remoteAddress is undefined if the client has disconnected.
    const release = this.#connectionLimiter.acquire(client, () => stream.destroy());
    if (release === undefined) {
      stream.destroy();
      return;
    }
    stream.on("close", release);
    void serveStream(stream, (message) => this.handleQuery(message, client, "tcp"));
  }
}

function hasRecords({ addresses = [], pointer }: DnsAnswer): boolean {
  return addresses.length > 0 || pointer !== undefined;
}

function send(socket: Socket, reply: Uint8Array, { port, address }: RemoteInfo): void {
  try {
    socket.send(reply, port, address, () => {}); // Ignores send errors, because the client may have disconnected.
  } catch {
    // Ignore the error. It means that the resolver was closed in the meantime, or that the query came from port 0.
  }
}

/** Resolves when any of the signals aborts. Unlike Promise.race, this removes its listeners from the other signals. */
async function waitForAnyAbort(...signals: readonly AbortSignal[]): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const end = (): void => resolve();
  for (const signal of signals) signal.addEventListener("abort", end);
  if (signals.some(({ aborted }) => aborted)) end();
  await promise;
  for (const signal of signals) signal.removeEventListener("abort", end);
}

/** Either a host address to bind to, or sockets that are already bound. */
type BindTarget =
  | { readonly address: string; readonly port: number }
  | { readonly datagrams: number; readonly streams: number };

function bindSocket(socket: Socket, target: BindTarget): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once("error", reject);
    socket.bind("address" in target ? target : { fd: target.datagrams }, () => {
      socket.off("error", reject);
      resolve();
    });
  });
}

function startListening(server: Server, target: BindTarget): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen("address" in target ? { host: target.address, port: target.port } : { fd: target.streams }, () => {
      server.off("error", reject);
      resolve();
    });
  });
}
