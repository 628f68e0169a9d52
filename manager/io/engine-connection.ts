import { once } from "node:events";
import { Duplex } from "node:stream";
import { getErrorMessage } from "../../base/error.ts";
import { SkeinError } from "../../model/shared/error.ts";

type Callback = (error?: Error | null) => void;

/**
 * A connection to another node's Docker Engine over an engine channel. Like a socket, it can be written to at once,
 * emits "connect" when the engine is reached, and supports half-close.
 */
export class EngineConnection extends Duplex {
  readonly #closed = new AbortController();
  #channel: Duplex | undefined;

  /** The signal that is passed to `open` aborts when this connection is destroyed. */
  constructor(nodeName: string, open: (signal: AbortSignal) => Promise<Duplex>) {
    super({
      // Node.js holds back all reads and writes until this function has finished.
      construct: (done) => void this.#connect(nodeName, open).then(() => done(), done),
    });
    // An HTTP agent destroys the connection of an aborted request without ever listening for errors.
    this.on("error", () => undefined);
  }

  override _read(): void {
    this.#channel?.resume();
  }

  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: Callback): void {
    this.#channel?.cork();
    for (const [index, { chunk }] of chunks.entries())
      this.#channel?.write(chunk, index === chunks.length - 1 ? done : undefined);
    this.#channel?.uncork();
  }

  override _final(done: Callback): void {
    this.#channel?.end(done);
  }

  /** Overrides `destroy` instead of `_destroy`, which would wait for the attempt to connect. */
  override destroy(error?: Error): this {
    // After the last write, the channel must still deliver the bytes that are in flight.
    if (this.writableFinished) this.#channel?.destroy();
    else this.#closed.abort();
    return super.destroy(error);
  }

  async #connect(nodeName: string, open: (signal: AbortSignal) => Promise<Duplex>): Promise<void> {
    const { signal } = this.#closed;
    const channel = await open(signal);
    try {
      if (channel.errored === null) await once(channel, "readable", { signal });
      if (channel.read(1) === null) throw channel.errored ?? new Error("the node closed the connection");
    } catch (error) {
      channel.destroy();
      const reason = `failed to connect to Docker Engine on node ${nodeName}: ${getErrorMessage(error)}`;
      throw new SkeinError("UNAVAILABLE", { reason }, error);
    }
    this.#channel = channel;
    channel.on("data", (chunk: Buffer) => this.push(chunk) || channel.pause());
    channel.on("end", () => this.push(null)).on("error", (error) => this.destroy(error));
    this.emit("connect");
  }
}
