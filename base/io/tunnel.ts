import { Duplex } from "node:stream";

/** A chunk of tunneled data. Each chunk is sent as one gRPC message. */
interface TunnelMessage {
  bytes?: Uint8Array | null;
  end?: boolean | null;
}

type Callback = (error?: Error | null) => void;

/** The subset of a bidirectional gRPC client stream that the tunnel uses. */
interface TunnelCall {
  write(part: TunnelMessage, done?: Callback): boolean;
  on(event: "data" | "error" | "end", listener: (value: TunnelMessage & Error) => void): unknown;
  pause(): unknown;
  resume(): unknown;
  end(): unknown;
  cancel(): void;
}

interface TunnelOptions {
  /** The first message, which identifies the tunnel's target. */
  readonly first: TunnelMessage & { readonly id: string };
  /** Converts a gRPC call error to the error that the tunnel emits. */
  readonly convertError?: (error: Error) => Error;
}

/** Maximum bytes per message, well below gRPC's limit. */
const chunkBytes = 256 * 1024;

/**
 * A connection tunneled through a gRPC call. Like a socket, it supports half-close, and emits "connect" once the peer
 * has responded. The tunnel is destroyed if the call fails.
 */
export class Tunnel extends Duplex {
  readonly #call: TunnelCall;
  #isConnected = false;
  #hasEnded = false;

  constructor(call: TunnelCall, { first, convertError = (error) => error }: TunnelOptions) {
    super({ allowHalfOpen: true });
    this.#call = call;
    call.on("data", (part) => this.#receive(part));
    call.on("error", (error) => this.destroy(convertError(error)));
    call.on("end", () => {
      if (!this.#hasEnded) this.destroy(convertError(new Error("connection closed unexpectedly")));
    });
    call.write(first);
  }

  override _read(): void {
    this.#call.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Callback): void {
    let from = 0;
    for (; from + chunkBytes < chunk.length; from += chunkBytes) {
      this.#call.write({ bytes: chunk.subarray(from, from + chunkBytes) });
    }
    this.#call.write({ bytes: chunk.subarray(from) }, done);
  }

  override _final(done: Callback): void {
    this.#call.write({ end: true }, done);
  }

  override _destroy(error: Error | null, done: Callback): void {
    // After the last write, end the call instead of canceling it, because canceling would drop bytes that are still in
    // flight.
    if (this.writableFinished) this.#call.end();
    else this.#call.cancel();
    done(error);
  }

  #receive({ bytes, end }: TunnelMessage): void {
    if (!this.#isConnected) {
      this.#isConnected = true;
      this.emit("connect");
    }
    if (bytes != null && bytes.length > 0 && !this.push(bytes)) this.#call.pause();
    if (end !== true) return;
    this.#hasEnded = true;
    this.push(null);
  }
}
