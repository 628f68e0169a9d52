import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import { countStreamedBytes } from "../base/io/streamed-bytes.ts";
import { withTimeout } from "../base/io/with-timeout.ts";
import { SkeinError } from "../model/shared/error.ts";
import { times } from "../model/shared/limit.ts";
import {
  closeGracefully,
  createDisconnectedError,
  createProtocolError,
  decodeError,
  encodeControlFrame,
  encodeErrorFrame,
  encodeFrameHeader,
  frameHeaderBytes,
  frameTypes,
  maxControlBytes,
  readControlFrame,
} from "./channel-frames.ts";

type Callback = (error?: Error | null) => void;

/**
 * Sends the header on a new connection to the leader, and waits until the other end of the channel has connected.
 * Destroys the socket on failure. Throws SkeinError or the signal's reason.
 */
export async function sendChannelHeader(socket: Socket, header: object, signal: AbortSignal): Promise<void> {
  try {
    socket.write(encodeControlFrame(frameTypes.header, header));
    // Wait longer than the leader does. If both sides time out, the caller then receives the leader's error, which is
    // more specific.
    await withTimeout(times.requestMs * 1.5, signal, (timeout) => readControlFrame(socket, frameTypes.ready, timeout));
  } catch (error) {
    socket.destroy();
    throw error instanceof SkeinError || signal.aborted ? error : createDisconnectedError(error);
  }
}

/**
 * One end of a node channel. The socket must have completed the handshake. The stream supports half-close. It emits
 * "end" only if the peer closed its side cleanly. It emits "error" if the peer failed or the connection was
 * interrupted.
 */
export class ChannelStream extends Duplex {
  readonly #socket: Socket;
  /** The buffered bytes of an incomplete frame header or an incomplete control frame (any frame other than `data`). */
  #partialFrame: Buffer = Buffer.alloc(0);
  /** The number of bytes that remain in the current `data` frame. */
  #remainingDataBytes = 0;
  #hasPeerEnded = false;
  /**
   * True while the handler passed to `serve` is running. If the stream is destroyed during that time, the socket stays
   * open, so that the handler's error can still be sent to the peer.
   */
  #isHandlerRunning = false;

  /** Aborting the signal destroys the stream. */
  constructor(socket: Socket, signal: AbortSignal) {
    // With autoDestroy, reading the stream to its end with `for await` would also close the writable side.
    super({ allowHalfOpen: true, autoDestroy: false, highWaterMark: 256 * 1024 });
    this.#socket = socket;
    // Prevent an unhandled "error" event if the stream fails before the caller has attached a listener. The caller can
    // still read the error from `errored`.
    this.on("error", () => undefined);
    const closeIfDone = (): void => {
      if (this.readableEnded && this.writableFinished) this.destroy();
    };
    this.on("end", closeIfDone).on("finish", closeIfDone);
    const abort = (): void => {
      socket.destroy();
      this.destroy(signal.reason);
    };
    const onClose = (): void => {
      signal.removeEventListener("abort", abort);
      if (!this.#hasPeerEnded) this.destroy(createDisconnectedError(socket.errored ?? undefined));
    };
    signal.addEventListener("abort", abort);
    socket.on("data", (chunk: Buffer) => this.#receive(chunk)).once("close", onClose);
    socket.resume();
    if (signal.aborted) abort();
    if (socket.destroyed) onClose();
  }

  /** Runs the handler, and then closes the channel. If the handler throws, the peer receives the error. Never rejects. */
  async serve(handle: () => Promise<void>): Promise<void> {
    this.#isHandlerRunning = true;
    let failure: unknown;
    try {
      await handle();
      // Discard unread data. Otherwise the peer could block on a write, and never read the response.
      this.resume();
      if (!this.writableFinished) await new Promise((resolve) => this.end(resolve));
      if (!this.writableFinished) failure = this.errored ?? createDisconnectedError();
    } catch (error) {
      failure = error ?? createDisconnectedError();
    }
    this.destroy();
    closeGracefully(this.#socket, failure === undefined ? undefined : encodeErrorFrame(failure));
  }

  override _read(): void {
    this.#socket.resume();
  }

  /** Sends all pending chunks as one frame. */
  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: Callback): void {
    const socket = this.#socket;
    const length = chunks.reduce((sum, { chunk }) => sum + chunk.length, 0);
    countStreamedBytes(length);
    const onWritten: Callback = (error) => {
      if (error != null) this.destroy(createDisconnectedError());
      done(error == null ? null : this.errored);
    };
    socket.cork();
    socket.write(encodeFrameHeader(frameTypes.data, length));
    for (const [index, { chunk }] of chunks.entries())
      socket.write(chunk, index === chunks.length - 1 ? onWritten : undefined);
    socket.uncork();
  }

  override _final(done: Callback): void {
    // Write errors can be ignored. If the peer has finished, it needs no more data. If the connection has failed, the
    // "close" listener reports the failure.
    this.#socket.write(encodeControlFrame(frameTypes.end), () => done());
  }

  override _destroy(error: Error | null, done: Callback): void {
    if (this.#isHandlerRunning) this.#socket.resume();
    else if (error === null && this.writableFinished) closeGracefully(this.#socket);
    else this.#socket.destroy();
    done(error);
  }

  #receive(chunk: Buffer): void {
    countStreamedBytes(chunk.length);
    let rest = this.#partialFrame.length === 0 ? chunk : Buffer.concat([this.#partialFrame, chunk]);
    while (rest.length > 0 && !this.destroyed) {
      const consumedBytes = this.#remainingDataBytes > 0 ? this.#receiveData(rest) : this.#receiveFrame(rest);
      if (consumedBytes === 0) break;
      rest = rest.subarray(consumedBytes);
    }
    this.#partialFrame = this.destroyed ? Buffer.alloc(0) : rest;
  }

  #receiveData(bytes: Buffer): number {
    const data = bytes.subarray(0, this.#remainingDataBytes);
    this.#remainingDataBytes -= data.length;
    if (!this.push(data)) this.#socket.pause();
    return data.length;
  }

  /** Returns the number of bytes consumed, or 0 if more bytes are needed. */
  #receiveFrame(bytes: Buffer): number {
    if (bytes.length < frameHeaderBytes) return 0;
    const [type, length] = [bytes[0], bytes.readUInt32BE(1)];
    if (type === frameTypes.data && !this.#hasPeerEnded) {
      this.#remainingDataBytes = length;
      return frameHeaderBytes;
    }
    const isValid = type === frameTypes.error || (type === frameTypes.end && !this.#hasPeerEnded);
    if (!isValid || length > maxControlBytes) {
      this.destroy(createProtocolError("a frame has an unexpected type or length"));
      return 0;
    }
    const size = frameHeaderBytes + length;
    if (bytes.length < size) return 0;
    if (type === frameTypes.error) this.destroy(decodeError(bytes.subarray(frameHeaderBytes, size)));
    else {
      this.#hasPeerEnded = true;
      this.push(null);
    }
    return size;
  }
}
