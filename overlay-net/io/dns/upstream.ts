import { createSocket } from "node:dgram";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { abortable } from "../../../base/io/abortable.ts";
import { withTimeout } from "../../../base/io/with-timeout.ts";
import { FrameReader, frameMessage } from "../../dns/frames.ts";
import { type DnsQuery, isResponseTo } from "../../dns/message.ts";
import { type DnsOutcome, NameserverHealth, QueryScheduler } from "../../dns/nameserver-order.ts";
import { isSystemdStub, parseResolvConf, type ResolvConf, selectNameservers } from "../../dns/resolv-conf.ts";
import { classifyResponse, truncateResponse } from "../../dns/upstream-response.ts";

/**
 * The total timeout across all nameservers. The Docker Engine forwards the tasks' queries and waits four seconds, so
 * this timeout is slightly shorter.
 */
const totalTimeoutMs = 3_800;

export interface UpstreamOptions {
  readonly resolvConf: string;
  /**
   * The file in which systemd-resolved lists its upstream nameservers. Used if `resolvConf` lists only the stub
   * resolver.
   */
  readonly systemdResolvConf?: string;
  /** Returns whether an IPv4 address belongs to a Skein resolver. Querying such an address would create a loop. */
  readonly isSkeinResolver: (address: string) => boolean;
  /**
   * The nameservers to use if the host has none configured. If this option is omitted, a host without nameservers
   * cannot resolve external names.
   */
  readonly fallback?: readonly string[];
  /** Nameserver health learned from earlier queries. */
  readonly health?: NameserverHealth;
}

/** A client's query and its transport protocol. */
export interface DnsRequest {
  readonly query: Pick<DnsQuery, "head"> & Partial<Pick<DnsQuery, "datagramMax">>;
  readonly message: Uint8Array;
  readonly protocol: "udp" | "tcp";
}

/**
 * Queries the host's nameservers from the host's network namespace. Resolves to the best response, which may be
 * NXDOMAIN or REFUSED, or to undefined if no server responds. Rejects with the signal's reason. Always closes its
 * sockets and timers.
 */
export async function queryUpstream(
  request: DnsRequest,
  options: UpstreamOptions,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  signal.throwIfAborted();
  const { host, servers } = readNameservers(options);
  const health = options.health ?? new NameserverHealth();
  health.keepOnly(servers);
  const scheduler = new QueryScheduler(host.rotate ? rotateServers(servers, request) : servers, health);
  const replies = new Map<DnsOutcome, Uint8Array>();
  await withTimeout(totalTimeoutMs, signal, (deadline) => runQueries(request, { host, scheduler, replies }, deadline));
  signal.throwIfAborted();
  const bestReply = replies.get("answer") ?? replies.get("denial") ?? replies.get("failure");
  const { head, datagramMax } = request.query;
  const hasSizeLimit = request.protocol === "udp" && datagramMax !== undefined;
  return bestReply !== undefined && hasSizeLimit ? truncateResponse(bestReply, { head, datagramMax }) : bestReply;
}

export function readNameservers(options: UpstreamOptions): { host: ResolvConf; servers: readonly string[] } {
  // Read the files for every query, because DHCP clients and VPNs rewrite them. The files are small, so this is cheap.
  const host = parseResolvConf(readOptionalFile(options.resolvConf));
  const systemd = isSystemdStub(host)
    ? parseResolvConf(readOptionalFile(options.systemdResolvConf ?? "/run/systemd/resolve/resolv.conf"))
    : undefined;
  const servers = selectNameservers({
    host,
    systemd,
    isSkeinResolver: options.isSkeinResolver,
    fallback: options.fallback ?? [],
  });
  return { host, servers };
}

interface QueryContext {
  readonly host: ResolvConf;
  readonly scheduler: QueryScheduler;
  /** The first response that was received for each outcome. */
  readonly replies: Map<DnsOutcome, Uint8Array>;
}

/** Sends the queries that the scheduler selects, until the scheduler finishes or the signal aborts. Never rejects. */
async function runQueries(
  request: DnsRequest,
  { host, scheduler, replies }: QueryContext,
  signal: AbortSignal,
): Promise<void> {
  const finishController = new AbortController();
  const runningQueries: Promise<void>[] = [];
  let progress = Promise.withResolvers<void>();
  const queryServer = async (server: string): Promise<void> => {
    const { protocol } = request;
    const reply = await (protocol === "udp" ? queryOverUdp : queryOverTcp)(
      request,
      server,
      host,
      finishController.signal,
    ).catch(() => undefined);
    if (finishController.signal.aborted) return;
    const outcome = reply === undefined ? "failure" : classifyResponse(reply, protocol);
    if (reply !== undefined && !replies.has(outcome)) replies.set(outcome, reply);
    scheduler.recordOutcome(server, outcome, performance.now());
    progress.resolve();
  };
  while (!signal.aborted) {
    const step = scheduler.next(performance.now());
    runningQueries.push(...step.ask.map(queryServer));
    if (step.isOver) break;
    const { promise } = progress;
    const wakeInMs = step.wakeInMs ?? totalTimeoutMs;
    // Ignore the timeout, which only means that it is time for the next step.
    await withTimeout(wakeInMs, signal, (deadline) => abortable(promise, deadline)).catch(() => {});
    progress = Promise.withResolvers();
  }
  scheduler.end(performance.now());
  finishController.abort();
  await Promise.all(runningQueries);
}

/** Uses a new socket for each query, so that an attacker must guess the source port to forge a response. */
async function queryOverUdp(
  { query, message }: DnsRequest,
  server: string,
  { attempts, timeoutMs }: ResolvConf,
  signal: AbortSignal,
): Promise<Uint8Array> {
  signal.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
  const socket = createSocket(server.includes(":") ? "udp6" : "udp4");
  signal.addEventListener("abort", () => reject(signal.reason), { once: true });
  socket.on("error", reject); // ECONNREFUSED is reported here immediately.
  socket.on("message", (reply) => {
    if (isResponseTo(query, reply)) resolve(reply);
  });
  let attemptsLeft = attempts;
  const send = (): void => {
    attemptsLeft -= 1;
    socket.send(message);
    if (attemptsLeft === 0) clearInterval(retransmitTimer);
  };
  let retransmitTimer: NodeJS.Timeout | undefined;
  // Connect the socket, so that the kernel drops packets from other senders. connect() fails if there is no route to
  // the server. In that case, do not call send(), because it would throw.
  socket.connect(53, server, (error?: Error) => {
    if (error !== undefined) return reject(error);
    if (signal.aborted) return;
    retransmitTimer = setInterval(send, timeoutMs); // Retransmits, because datagrams can be lost.
    send();
  });
  try {
    return await promise;
  } finally {
    clearInterval(retransmitTimer);
    socket.close();
  }
}

/**
 * Queries over TCP, and falls back to UDP on failure. The fallback helps with nameservers that do not support TCP but
 * send long UDP responses without truncating them.
 */
async function queryOverTcp(
  request: DnsRequest,
  server: string,
  host: ResolvConf,
  signal: AbortSignal,
): Promise<Uint8Array> {
  return await queryStream(request, server, signal).catch(() => queryOverUdp(request, server, host, signal));
}

async function queryStream({ query, message }: DnsRequest, server: string, signal: AbortSignal): Promise<Uint8Array> {
  const socket = connect({ host: server, port: 53, signal });
  socket.write(frameMessage(message));
  const frames = new FrameReader();
  // Leaving the loop destroys the socket.
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    for (const reply of frames.push(chunk)) if (isResponseTo(query, reply)) return reply;
  }
  throw new Error("connection closed without a response");
}

/** Rotates the nameserver list, using the random query id to choose the first server. */
function rotateServers(servers: readonly string[], { query: { head } }: DnsRequest): readonly string[] {
  const first = (head[1] ?? 0) % Math.max(1, servers.length);
  return [...servers.slice(first), ...servers.slice(0, first)];
}

function readOptionalFile(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return ""; // A host without resolv.conf has no nameservers.
  }
}
