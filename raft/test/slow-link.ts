import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";

interface LinkSpeed {
  readonly megabitsPerSecond: number;
  readonly rttMs: number;
}

const unlimited: LinkSpeed = { megabitsPerSecond: Number.POSITIVE_INFINITY, rttMs: 0 };

/**
 * A TCP proxy that simulates a slow link. Its queue is unbounded, which is the worst case for heartbeats. All
 * connections share the bandwidth in each direction. Data is forwarded in chunks of arbitrary size.
 */
export class SlowLink {
  speed = unlimited;
  /** If true, each connection has only one read in the queue, as under TCP's congestion control. */
  limitsQueue = false;
  /** The direction from the callers to the target. */
  readonly inward = new Direction(() => this.speed);
  readonly outward = new Direction(() => this.speed);
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ noDelay: true });

  /** Creates a link that forwards to the given "host:port". */
  static async to(target: string): Promise<SlowLink> {
    const link = new SlowLink();
    const [host = "", port = ""] = target.split(":");
    link.#server.on("connection", (near) => {
      const far = connect({ host, port: Number(port), noDelay: true });
      link.#forward(near, far, link.inward);
      link.#forward(far, near, link.outward);
    });
    await once(link.#server.listen(0, "127.0.0.1"), "listening");
    return link;
  }

  get address(): string {
    const address = this.#server.address();
    if (address === null || typeof address === "string") throw new Error("the server is not listening on a TCP port");
    return `127.0.0.1:${address.port}`;
  }

  /** Breaks every connection, and drops the queued bytes. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.inward.clear();
    this.outward.clear();
  }

  close(): void {
    this.cut();
    this.#server.close();
  }

  #forward(from: Socket, to: Socket, direction: Direction): void {
    this.#sockets.add(from);
    from.on("data", (bytes: Buffer) => {
      if (this.limitsQueue) from.pause();
      direction.send(bytes, to, () => from.resume());
    });
    from.on("error", () => undefined); // Ignore the error, because a "close" event follows.
    from.on("close", () => {
      this.#sockets.delete(from);
      direction.end(to);
    });
  }
}

interface Piece {
  readonly dueAt: number;
  /** The data to deliver, or undefined to close the connection. */
  readonly bytes: Buffer | undefined;
  readonly to: Socket;
  readonly done: (() => void) | undefined;
}

class Direction {
  deliveredBytes = 0;
  /** The peak number of bytes in flight on the link. */
  peakBytes = 0;
  /** Called after each delivered chunk. */
  onDelivered: () => void = () => undefined;
  readonly #speed: () => LinkSpeed;
  #queue: Piece[] = [];
  #queuedBytes = 0;
  #freeAt = 0;
  #pieces = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(speed: () => LinkSpeed) {
    this.#speed = speed;
  }

  send(bytes: Buffer, to: Socket, done: () => void): void {
    for (let from = 0; from < bytes.length; ) {
      this.#pieces += 1;
      const size = 1 + ((this.#pieces * 7_919) % 16_001);
      this.#enqueue(bytes.subarray(from, from + size), to, from + size >= bytes.length ? done : undefined);
      from += size;
    }
  }

  end(to: Socket): void {
    if (!to.destroyed) this.#enqueue(undefined, to);
  }

  clear(): void {
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#freeAt = 0;
  }

  #enqueue(bytes: Buffer | undefined, to: Socket, done?: () => void): void {
    const { megabitsPerSecond, rttMs } = this.#speed();
    const length = bytes?.length ?? 0;
    this.#freeAt = Math.max(this.#freeAt, performance.now()) + (length * 8) / (megabitsPerSecond * 1_000);
    this.#queue.push({ dueAt: this.#freeAt + rttMs / 2, bytes, to, done });
    this.#queuedBytes += length;
    this.peakBytes = Math.max(this.peakBytes, this.#queuedBytes);
    this.#schedule();
  }

  #schedule(): void {
    const [next] = this.#queue;
    if (next === undefined) return;
    this.#timer ??= setTimeout(() => this.#deliver(), Math.max(0, next.dueAt - performance.now()));
  }

  #deliver(): void {
    this.#timer = undefined;
    for (let next = this.#queue[0]; next !== undefined && next.dueAt <= performance.now(); next = this.#queue[0]) {
      this.#queue.shift();
      if (next.bytes === undefined) next.to.end();
      else {
        next.to.write(next.bytes);
        this.#queuedBytes -= next.bytes.length;
        this.deliveredBytes += next.bytes.length;
        this.onDelivered();
        next.done?.();
      }
    }
    this.#schedule();
  }
}
