import { createSocket } from "node:dgram";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { abortable } from "../../base/io/abortable.ts";
import { withTimeout } from "../../base/io/with-timeout.ts";
import { FrameReader, framed } from "../dns-frames.ts";
import { isAnswerTo, type Question } from "../dns-message.ts";
import { fitted, verdictOf } from "../dns-reply.ts";
import { Inquiry, NameserverMemory, type Verdict } from "../nameserver-order.ts";
import { isSystemdStub, nameserversOf, parseResolvConf, type ResolvConf } from "../resolv-conf.ts";

/**
 * The total timeout across all nameservers. The engine, which forwards the tasks' queries, times out after four
 * seconds.
 */
const patienceMs = 3_800;

export interface UpstreamOptions {
  readonly resolvConf: string;
  /** systemd-resolved's upstream nameserver file, used if `resolvConf` lists only the stub resolver. */
  readonly systemdResolvConf?: string;
  /** Whether an IPv4 address belongs to Skein's own resolvers, which would forward the query back. */
  readonly isSkeinResolver: (address: string) => boolean;
  /** The nameservers to use if the host has none. Without a fallback, such a host resolves no names. */
  readonly fallback?: readonly string[];
  /** Nameserver health learned from earlier queries. */
  readonly memory?: NameserverMemory;
}

/** A client's query and its transport protocol. */
export interface DnsRequest {
  readonly query: Pick<Question, "head"> & Partial<Pick<Question, "datagramMax">>;
  readonly message: Uint8Array;
  readonly protocol: "udp" | "tcp";
}

/**
 * Queries the host's nameservers from the host's network namespace. Resolves to the best response, which may be
 * NXDOMAIN or REFUSED, or to undefined if no server responds. Rejects with the signal's reason. Always closes its
 * sockets and timers.
 */
export async function askUpstream(
  request: DnsRequest,
  options: UpstreamOptions,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  signal.throwIfAborted();
  const { host, servers } = configuredNameservers(options);
  const memory = options.memory ?? new NameserverMemory();
  memory.keepOnly(servers);
  const inquiry = new Inquiry(host.rotate ? rotated(servers, request) : servers, memory);
  const replies = new Map<Verdict, Uint8Array>();
  await withTimeout(patienceMs, signal, (patience) => inquire(request, { host, inquiry, replies }, patience));
  signal.throwIfAborted();
  const best = replies.get("answer") ?? replies.get("denial") ?? replies.get("failure");
  const { head, datagramMax } = request.query;
  const isBounded = request.protocol === "udp" && datagramMax !== undefined;
  return best !== undefined && isBounded ? fitted(best, { head, datagramMax }) : best;
}

export function configuredNameservers(options: UpstreamOptions): { host: ResolvConf; servers: readonly string[] } {
  // The files are small and are read for every query, because DHCP clients and VPNs rewrite them.
  const host = parseResolvConf(read(options.resolvConf));
  const systemd = isSystemdStub(host)
    ? parseResolvConf(read(options.systemdResolvConf ?? "/run/systemd/resolve/resolv.conf"))
    : undefined;
  const servers = nameserversOf({
    host,
    systemd,
    isSkeinResolver: options.isSkeinResolver,
    fallback: options.fallback ?? [],
  });
  return { host, servers };
}

interface Course {
  readonly host: ResolvConf;
  readonly inquiry: Inquiry;
  /** The first response for each outcome. */
  readonly replies: Map<Verdict, Uint8Array>;
}

/** Sends the queries that the scheduler selects, until it finishes or the signal aborts. Never rejects. */
async function inquire(request: DnsRequest, { host, inquiry, replies }: Course, signal: AbortSignal): Promise<void> {
  const over = new AbortController();
  const running: Promise<void>[] = [];
  let news = Promise.withResolvers<void>();
  const ask = async (server: string): Promise<void> => {
    const { protocol } = request;
    const reply = await (protocol === "udp" ? askByUdp : askByTcp)(request, server, host, over.signal).catch(
      () => undefined,
    );
    if (over.signal.aborted) return;
    const verdict = reply === undefined ? "failure" : verdictOf(reply, protocol);
    if (reply !== undefined && !replies.has(verdict)) replies.set(verdict, reply);
    inquiry.note(server, verdict, performance.now());
    news.resolve();
  };
  while (!signal.aborted) {
    const step = inquiry.next(performance.now());
    running.push(...step.ask.map(ask));
    if (step.isOver) break;
    const { promise } = news;
    const wake = step.wakeInMs ?? patienceMs;
    await withTimeout(wake, signal, (patience) => abortable(promise, patience)).catch(() => {}); // A timeout just means that the next step is due.
    news = Promise.withResolvers();
  }
  inquiry.end(performance.now());
  over.abort();
  await Promise.all(running);
}

/** Uses a new socket for each query, so that an attacker must guess the source port to forge a response. */
async function askByUdp(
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
    if (isAnswerTo(query, reply)) resolve(reply);
  });
  let left = attempts;
  const send = (): void => {
    left -= 1;
    socket.send(message);
    if (left === 0) clearInterval(repeat);
  };
  let repeat: NodeJS.Timeout | undefined;
  // On a connected socket the kernel drops packets from other senders. Without a route to the server, connect fails, and send would throw.
  socket.connect(53, server, (error?: Error) => {
    if (error !== undefined) return reject(error);
    if (signal.aborted) return;
    repeat = setInterval(send, timeoutMs); // Retransmits, because datagrams can be lost.
    send();
  });
  try {
    return await promise;
  } finally {
    clearInterval(repeat);
    socket.close();
  }
}

/**
 * Falls back to UDP, because some nameservers do not support TCP but can still send a complete long response over UDP.
 */
async function askByTcp(
  request: DnsRequest,
  server: string,
  host: ResolvConf,
  signal: AbortSignal,
): Promise<Uint8Array> {
  return await askStream(request, server, signal).catch(() => askByUdp(request, server, host, signal));
}

async function askStream({ query, message }: DnsRequest, server: string, signal: AbortSignal): Promise<Uint8Array> {
  const socket = connect({ host: server, port: 53, signal });
  socket.write(framed(message));
  const frames = new FrameReader();
  // Leaving the loop destroys the socket.
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    for (const reply of frames.take(chunk)) if (isAnswerTo(query, reply)) return reply;
  }
  throw new Error("connection closed without a response");
}

/** Rotates the nameserver list, using the random query id to choose the first server. */
function rotated(servers: readonly string[], { query: { head } }: DnsRequest): readonly string[] {
  const first = (head[1] ?? 0) % Math.max(1, servers.length);
  return [...servers.slice(first), ...servers.slice(0, first)];
}

function read(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return ""; // A host without resolv.conf has no nameservers.
  }
}
