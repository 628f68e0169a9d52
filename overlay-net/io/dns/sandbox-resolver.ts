import { createSocket } from "node:dgram";
import { once } from "node:events";
import { type AddressInfo, createServer, Socket } from "node:net";
import { toDataView } from "../../../base/bytes.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { wait } from "../../../base/io/wait.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { limits } from "../../../model/shared/limit.ts";
import { type DnsAnswer, encodeFormatError, encodeResponse } from "../../dns/answer.ts";
import { FrameReader, frameMessage } from "../../dns/frames.ts";
import { type DnsQuery, parseQuery } from "../../dns/message.ts";
import { joinScripts, type Script, script, token } from "../../nft/script.ts";
import { buildVipRules, vipTable6DeletionScript } from "../../nft/vip-rules.ts";
import { openBoundSocket, runInNamespace } from "../kernel/ffi.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { createOwnedTable, createProcessTable } from "../nft/process-table.ts";
import { deleteFlows } from "../nft/udp-flows.ts";
import { serveStream } from "./tcp-stream.ts";

/** The addresses inside the container of Docker's embedded DNS server and of this resolver. */
const [engineAddress, resolverAddress] = ["127.0.0.11", "127.0.0.12"];
/** Long enough for the Docker Engine to try up to three nameservers for four seconds each. */
const queryTimeoutMs = 13_000;
/** The engine gets this head start, because only the engine resolves the names on its own networks. */
const fallbackDelayMs = 200;

/** Looks up a name in the cluster's DNS records. Resolves to undefined for an external name. */
type DnsLookup = (query: DnsQuery) => Promise<DnsAnswer | undefined>;
/** Answers a query in place of an engine that does not respond. Resolves to undefined if only the engine can answer. */
export type DnsFallback = (message: Uint8Array, protocol: "udp" | "tcp") => Promise<Uint8Array | undefined>;

/**
 * Resolves the cluster's DNS names inside a single container. A container's DNS servers cannot be changed after
 * creation, so this resolver intercepts the queries that are sent to Docker's embedded DNS server. Queries for names
 * outside the cluster are passed on to the embedded server.
 */
export class SandboxResolver {
  readonly #sandbox: string;
  readonly #lookup: DnsLookup;
  readonly #fallback: DnsFallback | undefined;
  readonly #stack: NetworkStack;
  readonly #closed = new AbortController();
  readonly #streams = new Set<Socket>();
  #pendingQueries = 0;

  private constructor(sandbox: string, lookup: DnsLookup, fallback: DnsFallback | undefined) {
    this.#sandbox = sandbox;
    this.#lookup = lookup;
    this.#fallback = fallback;
    this.#stack = new NetworkStack(sandbox);
  }

  static async start(sandbox: string, lookup: DnsLookup, fallback?: DnsFallback): Promise<SandboxResolver> {
    const resolver = new SandboxResolver(sandbox, lookup, fallback);
    try {
      const ports = { udp: await resolver.#serveDatagrams(), tcp: await resolver.#serveStreams() };
      // After a crash, the next process would not replace the table of a resolver that only stands in for the engine.
      const createTable = fallback === undefined ? createProcessTable : createOwnedTable;
      await createTable(resolver.#stack, table, [buildRedirectChain(ports)]);
      await resolver.#deleteDnsFlows();
      return resolver;
    } catch (error) {
      await resolver.#release();
      throw error;
    }
  }

  /**
   * Stops the resolver. `hasLeft` means that the container has left its last overlay network. In that case, its virtual
   * IP rules are also removed, because the virtual IPs may be reused.
   */
  async close({ hasLeft }: { readonly hasLeft: boolean }): Promise<void> {
    try {
      await this.#stack.nft(script`delete table ${table}`);
      await this.#deleteDnsFlows();
      if (hasLeft) await this.#stack.nft(joinScripts([buildVipRules([]), vipTable6DeletionScript], "\n"));
    } finally {
      await this.#release();
    }
  }

  async #release(): Promise<void> {
    this.#closed.abort();
    for (const stream of this.#streams) stream.destroy();
    await this.#stack.close();
  }

  /**
   * Deletes the conntrack entries for DNS. Otherwise a client that reuses its socket (such as nginx) would keep
   * reaching the previous resolver.
   */
  #deleteDnsFlows(): Promise<void> {
    return deleteFlows(this.#stack, ({ address }) => address === engineAddress);
  }

  async #serveDatagrams(): Promise<number> {
    const { signal } = this.#closed;
    const socket = createSocket({ type: "udp4", signal }, (message, { port, address }) => {
      this.#handleQuery(message, "udp")
        .then((reply) => reply !== undefined && socket.send(reply, port, address))
        .catch(() => {}); // The resolver was closed concurrently.
    });
    const listening = once(
      socket.on("error", () => {}),
      "listening",
    ); // If a response is lost, the client retries.
    socket.bind({ fd: this.#openSocket("datagram") });
    await listening;
    return socket.address().port;
  }

  async #serveStreams(): Promise<number> {
    const server = createServer({ allowHalfOpen: true }, (stream) => {
      this.#streams.add(stream.on("close", () => this.#streams.delete(stream)));
      void serveStream(stream, (message) => this.#handleQuery(message, "tcp"));
    });
    server.maxConnections = limits.dnsConnectionsPerTaskMax;
    server.on("error", () => {}); // If a connection cannot be accepted, the client reconnects.
    this.#closed.signal.addEventListener("abort", () => server.close());
    await once(server.listen({ fd: this.#openSocket("stream") }), "listening");
    return (server.address() as AddressInfo).port; // A TCP server's address is always an AddressInfo.
  }

  async #handleQuery(message: Uint8Array, protocol: "udp" | "tcp"): Promise<Uint8Array | undefined> {
    const query = parseQuery(message);
    if (query === undefined) return encodeFormatError(message);
    // Uses the random query id to choose which address comes first.
    const respond = (answer: DnsAnswer): Uint8Array =>
      encodeResponse(query, answer, { protocol, rotation: toDataView(message).getUint16(0) });
    if (this.#pendingQueries >= limits.dnsQueriesPerTaskMax) return respond({ code: "refused" });
    this.#pendingQueries += 1;
    try {
      return await withTimeout(queryTimeoutMs, this.#closed.signal, async (signal) => {
        const answer = await abortable(this.#lookup(query), signal);
        if (answer !== undefined) return respond(answer);
        return await this.#forward(message, protocol, signal);
      });
    } catch {
      return respond({ code: "serverFailure" });
    } finally {
      this.#pendingQueries -= 1;
    }
  }

  async #forward(message: Uint8Array, protocol: "udp" | "tcp", timeout: AbortSignal): Promise<Uint8Array> {
    const answered = new AbortController();
    const signal = AbortSignal.any([timeout, answered.signal]);
    const fromEngine =
      protocol === "udp" ? this.#forwardOverUdp(message, signal) : this.#forwardOverTcp(message, signal);
    const fallback = this.#fallback;
    if (fallback === undefined) return await fromEngine;
    const fromFallback = wait(fallbackDelayMs, signal).then(
      async () => (await fallback(message, protocol)) ?? fromEngine,
    );
    return await Promise.any([fromEngine, fromFallback]).finally(() => answered.abort());
  }

  async #forwardOverUdp(message: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const socket = createSocket("udp4");
    try {
      socket.bind({ fd: this.#openSocket("datagram") }).send(message, 53, engineAddress);
      const [reply] = await once(socket, "message", { signal });
      return reply;
    } finally {
      socket.close();
    }
  }

  async #forwardOverTcp(message: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    // Without `pauseOnCreate`, Node.js would start reading before the socket is connected.
    const options = { fd: this.#openSocket("stream"), signal, pauseOnCreate: true };
    const socket = new Socket(options).connect(53, engineAddress);
    socket.write(frameMessage(message));
    const frames = new FrameReader();
    for await (const chunk of socket as AsyncIterable<Buffer>) for (const reply of frames.push(chunk)) return reply;
    throw new Error("the engine's resolver closed the connection without a response");
  }

  #openSocket(kind: "datagram" | "stream"): number {
    return runInNamespace(this.#sandbox, () => openBoundSocket(kind, 0, resolverAddress.split(".").map(Number)));
  }
}

const table = script`ip skein-names`;

/**
 * Builds the rules that redirect DNS queries to this resolver. The kernel removes their nftables table when this
 * process exits. Queries then go to Docker's embedded DNS server again.
 */
function buildRedirectChain(ports: Readonly<Record<"udp" | "tcp", number>>): Script {
  const match = script`ip saddr != ${token.address(resolverAddress)} ip daddr ${token.address(engineAddress)}`;
  const rules = (["udp", "tcp"] as const).map(
    (protocol) =>
      script`${match} ${token.protocol(protocol)} dport 53 dnat to ${token.address(resolverAddress)}:${token.port(ports[protocol])};`,
  );
  return script`chain questions { type nat hook output priority -110; ${joinScripts(rules, " ")} }`;
}
