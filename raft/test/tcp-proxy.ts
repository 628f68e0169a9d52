import { connect, createServer, type Server, type Socket } from "node:net";

/**
 * One direction of a connection. `inward` is true for traffic from the caller to the target. The caller is identified
 * by the `callerOf` option, if that option is set.
 */
export interface Flow {
  readonly caller: number | undefined;
  readonly inward: boolean;
}

export interface TcpProxyOptions {
  /** The "host:port" to listen on. Defaults to a free port on 127.0.0.1. */
  readonly listen?: string;
  /** Identifies the caller from the first bytes of the connection. */
  readonly callerOf?: (first: Buffer) => number | undefined;
}

/** A loopback TCP proxy that can simulate an unplugged cable: connections stay open, but no bytes get through. */
export class TcpProxy {
  readonly #target: string;
  readonly #server: Server;
  readonly #callerOf: ((first: Buffer) => number | undefined) | undefined;
  readonly #sockets = new Set<Socket>();
  readonly #pipes = new Set<Pipe>();
  #held: (flow: Flow) => boolean = () => false;
  #cuts: number[] = [];
  #sinceCut = 0;
  /** The number of bytes forwarded to the target, excluding responses. */
  forwardedBytes = 0;

  private constructor(target: string, server: Server, options: TcpProxyOptions) {
    this.#target = target;
    this.#server = server;
    this.#callerOf = options.callerOf;
  }

  static async to(
    target: string,
    options: TcpProxyOptions = {},
  ): Promise<{ readonly proxy: TcpProxy; readonly address: string }> {
    const server = createServer();
    const proxy = new TcpProxy(target, server, options);
    server.on("connection", (near) => proxy.#accept(near));
    const [host = "", port = ""] = (options.listen ?? "127.0.0.1:0").split(":");
    await new Promise<void>((resolve, reject) => {
      server.on("error", reject);
      server.listen(Number(port), host, resolve);
    });
    const bound = server.address();
    const boundPort = typeof bound === "object" && bound !== null ? bound.port : 0;
    return { proxy, address: `${host}:${boundPort}` };
  }

  freeze(): void {
    this.hold(() => true);
  }

  thaw(): void {
    this.hold(() => false);
  }

  /** Blocks every direction for which `held` returns true, on existing and future connections. */
  hold(held: (flow: Flow) => boolean): void {
    this.#held = held;
    for (const pipe of this.#pipes) pipe.hold(held(pipe.flow));
  }

  /** Breaks all existing connections. New connections are still accepted. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /**
   * Breaks all connections repeatedly. Each list item specifies how many bytes are forwarded to the target before the
   * next break. This method modifies the list.
   */
  cutAfter(forwardedBytes: number[]): void {
    this.#cuts = forwardedBytes;
    this.#sinceCut = 0;
  }

  /** Allows new connections. Existing connections stay frozen until `thaw` is called. */
  allowNewConnections(): void {
    this.#held = () => false;
  }

  close(): void {
    this.cut();
    this.#server.close();
  }

  #accept(near: Socket): void {
    this.#track(near);
    const callerOf = this.#callerOf;
    if (callerOf === undefined) {
      this.#join(near, undefined);
      return;
    }
    near.once("data", (first) => {
      near.pause();
      near.unshift(first);
      this.#join(near, callerOf(first));
    });
  }

  #join(near: Socket, caller: number | undefined): void {
    const [host = "", port = ""] = this.#target.split(":");
    const far = connect(Number(port), host);
    this.#track(far);
    this.#pipe(near, far, { caller, inward: true });
    this.#pipe(far, near, { caller, inward: false });
  }

  #pipe(from: Socket, to: Socket, flow: Flow): void {
    const pipe = new Pipe(from, to, flow);
    this.#pipes.add(pipe);
    from.on("close", () => {
      this.#pipes.delete(pipe);
      to.destroy();
    });
    if (flow.inward) from.on("data", (bytes) => this.#count(bytes.length));
    pipe.hold(this.#held(flow));
  }

  #count(bytes: number): void {
    this.forwardedBytes += bytes;
    this.#sinceCut += bytes;
    if (this.#sinceCut <= (this.#cuts[0] ?? Number.POSITIVE_INFINITY)) return;
    this.#cuts.shift();
    this.#sinceCut = 0;
    this.cut();
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("close", () => this.#sockets.delete(socket));
    // `#pipe` closes the other side, so the error can be ignored.
    socket.on("error", () => undefined);
  }
}

/**
 * Forwards one direction of a connection. Forwarding pauses while that direction is blocked or the receiver is slow.
 */
class Pipe {
  readonly flow: Flow;
  readonly #from: Socket;
  #held = false;
  #full = false;

  constructor(from: Socket, to: Socket, flow: Flow) {
    this.#from = from;
    this.flow = flow;
    from.on("data", (bytes) => {
      // Without backpressure, data for a frozen or slow target would fill this process's memory.
      this.#full = !to.write(bytes);
      if (this.#full) from.pause();
    });
    to.on("drain", () => {
      this.#full = false;
      this.hold(this.#held);
    });
  }

  hold(held: boolean): void {
    this.#held = held;
    if (held || this.#full) this.#from.pause();
    else this.#from.resume();
  }
}
