import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Http2Session, Http2Stream } from "node:http2";
import { TLSSocket } from "node:tls";

/**
 * Lets the receive windows of this process's HTTP/2 connections grow with the measured throughput, like the Go and C
 * implementations of gRPC. The default window of 64 KiB limits a connection with a 100 ms round-trip time to 5 Mbit/s.
 * A large fixed window would fill the queues of a slow link, and delay heartbeats and keepalives by many seconds.
 *
 * grpc-js does not expose its connections, so this function finds them through Node's diagnostics channels. Calling the
 * function again has no effect.
 */
export function enableWindowScaling(): void {
  for (const channel of ["http2.client.stream.created", "http2.server.stream.created"]) {
    unsubscribe(channel, watchStream);
    subscribe(channel, watchStream);
  }
}

const windowSizeLimits = { first: 65_535, most: 2 * 1024 * 1024 } as const;
/**
 * The receive window size is the measured throughput multiplied by this duration. This also limits how long data can
 * wait in the queues of the network link.
 */
const windowDurationMs = 500;
/**
 * If the measured round-trip time is below `rttMs`, the default window is large enough, so measurements are suspended
 * for `pauseMs`.
 */
const lowLatencySettings = { rttMs: 10, pauseMs: 2_000 } as const;

interface WindowSample {
  /** The bytes that arrived between a ping and its acknowledgement. */
  readonly bytes: number;
  readonly rttMs: number;
}

/**
 * Returns the next receive window size. The window never shrinks. It at most doubles per sample, because a single
 * sample may have measured a short burst.
 */
function computeNextWindow(current: number, { bytes, rttMs }: WindowSample): number {
  if (rttMs < lowLatencySettings.rttMs) return current;
  const targetSize = Math.floor((bytes / rttMs) * windowDurationMs);
  return targetSize < current * 1.25 ? current : Math.min(targetSize, current * 2, windowSizeLimits.most);
}

const windows = new WeakMap<Http2Session, ReceiveWindow>();

function watchStream(message: unknown): void {
  // Both diagnostics channels publish messages of this type.
  const { stream } = message as { readonly stream: Http2Stream };
  const { session } = stream;
  if (session === undefined) return;
  const window = windows.get(session) ?? new ReceiveWindow(session);
  windows.set(session, window);
  // Use prependListener(), because on("data") would switch the stream to flowing mode before the stream has a reader.
  stream.prependListener("data", (chunk: Buffer) => window.count(chunk.length));
}

/**
 * Adjusts the receive window of one connection. While bulk data arrives, this class sends pings to measure the
 * throughput. It does not ping an idle connection.
 */
class ReceiveWindow {
  readonly #session: Http2Session;
  #size: number = windowSizeLimits.first;
  /** The number of bytes received since the last ping was sent or acknowledged. */
  #bytes = 0;
  #nextPingAt = 0;

  constructor(session: Http2Session) {
    this.#session = session;
  }

  count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes < windowSizeLimits.first / 2 || this.#size === windowSizeLimits.most) return;
    if (performance.now() < this.#nextPingAt || !this.#isOpen) return;
    this.#nextPingAt = Number.POSITIVE_INFINITY;
    const { socket } = this.#session;
    // Do not grow the window for an unauthenticated peer.
    if (socket instanceof TLSSocket && !socket.authorized) return;
    this.#bytes = 0;
    this.#session.ping((error, rttMs) => {
      // The ping fails if the connection closes.
      if (error === null && this.#isOpen) this.#resize({ bytes: this.#bytes, rttMs });
    });
  }

  get #isOpen(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  #resize(sample: WindowSample): void {
    this.#bytes = 0;
    this.#nextPingAt = sample.rttMs < lowLatencySettings.rttMs ? performance.now() + lowLatencySettings.pauseMs : 0;
    const size = computeNextWindow(this.#size, sample);
    if (size === this.#size) return;
    this.#size = size;
    this.#session.setLocalWindowSize(size);
    this.#session.settings({ initialWindowSize: size });
  }
}
