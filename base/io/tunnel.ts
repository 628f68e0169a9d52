import { Duplex } from "node:stream";

/** A chunk of tunneled data, sent as one gRPC message. */
interface Part {
  bytes?: Uint8Array | null;
  end?: boolean | null;
}

type Done = (error?: Error | null) => void;

/** The subset of a bidirectional gRPC client stream that the tunnel uses. */
interface Call {
  write(part: Part, done?: Done): boolean;
  on(event: "data" | "error" | "end", listener: (value: Part & Error) => void): unknown;
  pause(): unknown;
  resume(): unknown;
  end(): unknown;
  cancel(): void;
}

interface TunnelOptions {
  /** The first message, which identifies the tunnel's target. */
  readonly first: Part & { readonly id: string };
  /** Converts a gRPC call error to the error that the tunnel emits. */
  readonly errorOf?: (error: Error) => Error;
}

/** Maximum bytes per message, well below gRPC's limit. */
const partBytes = 256 * 1024;

/**
 * A connection tunneled through a gRPC call. Like a socket, it emits "connect" when the peer has responded and supports
 * half-close. The tunnel is destroyed if the call fails.
 */
export class Tunnel extends Duplex {
  readonly #call: Call;
  #isConnected = false;
  #hasEnded = false;

  constructor(call: Call, { first, errorOf = (error) => error }: TunnelOptions) {
    super({ allowHalfOpen: true });
    this.#call = call;
    call.on("data", (part) => this.#take(part));
    call.on("error", (error) => this.destroy(errorOf(error)));
    call.on("end", () => {
      if (!this.#hasEnded) this.destroy(errorOf(new Error("connection closed unexpectedly")));
    });
    call.write(first);
  }

  override _read(): void {
    this.#call.resume();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Done): void {
    let from = 0;
    for (; from + partBytes < chunk.length; from += partBytes) {
      this.#call.write({ bytes: chunk.subarray(from, from + partBytes) });
    }
    this.#call.write({ bytes: chunk.subarray(from) }, done);
  }

  override _final(done: Done): void {
    this.#call.write({ end: true }, done);
  }

  override _destroy(error: Error | null, done: Done): void {
    // Written bytes may still be in flight, and cancelling the call would drop them.
    if (this.writableFinished) this.#call.end();
    else this.#call.cancel();
    done(error);
  }

  #take({ bytes, end }: Part): void {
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
