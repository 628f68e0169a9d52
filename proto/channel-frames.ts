import type { Socket } from "node:net";
import { getErrorMessage } from "../base/error.ts";
import { toPrintable } from "../base/printable.ts";
import { SkeinError } from "../model/shared/error.ts";
import { limits } from "../model/shared/limit.ts";

/*
 * The wire format of node channels. A node channel is a byte stream between two nodes, relayed by the leader. Each
 * frame has a type (1 byte), a length (4 bytes) and a payload. Frames are needed because a closed TCP connection alone
 * does not show whether the peer finished or crashed. The leader exchanges `header` and `ready` frames with each end,
 * and relays all later frames without parsing them.
 */
export const frameTypes = { header: 1, ready: 2, data: 3, end: 4, error: 5 } as const;
export const frameHeaderBytes = 5;
/** The maximum payload of every frame other than `data`. */
export const maxControlBytes = 64 * 1024;

export function encodeFrameHeader(type: number, length: number): Buffer {
  const head = Buffer.allocUnsafe(frameHeaderBytes);
  head.writeUInt8(type);
  head.writeUInt32BE(length, 1);
  return head;
}

export function encodeControlFrame(type: number, value: unknown = null): Buffer {
  const payload = Buffer.from(JSON.stringify(value));
  if (payload.length > maxControlBytes)
    throw createProtocolError(`the request is larger than ${maxControlBytes} bytes`);
  return Buffer.concat([encodeFrameHeader(type, payload.length), payload]);
}

/**
 * When one end of a channel reports an error, the other end receives these error codes unchanged. NOT_FOUND and
 * NO_LEADER are preserved too, although they are not in this list.
 */
const preservedErrorCodes = [
  "INVALID",
  "BAD_REQUEST",
  "PRECONDITION",
  "UNAUTHENTICATED",
  "FORBIDDEN",
  "CONFLICT",
  "NOT_IMPLEMENTED",
  "UNAVAILABLE",
] as const;

export function encodeErrorFrame(error: unknown): Buffer {
  const reason = getErrorMessage(error).slice(0, limits.reportedTextMax);
  return encodeControlFrame(frameTypes.error, { code: error instanceof SkeinError ? error.code : "UNKNOWN", reason });
}

/** The peer is untrusted, so its message is truncated and made printable. */
export function decodeError(payload: Buffer): SkeinError {
  const fields: Record<string, unknown> = { ...parseObject(payload) };
  const text = fields["reason"];
  const reason = toPrintable(typeof text === "string" ? text.slice(0, limits.reportedTextMax) : "the channel failed");
  if (fields["code"] === "NO_LEADER") return new SkeinError("NO_LEADER", {});
  const [, kind, name] = /^(\S+) (.*) not found$/.exec(reason) ?? [];
  if (fields["code"] === "NOT_FOUND" && kind !== undefined && name !== undefined)
    return new SkeinError("NOT_FOUND", { kind, name });
  return new SkeinError(preservedErrorCodes.find((code) => code === fields["code"]) ?? "UNKNOWN", { reason });
}

/**
 * Reads one handshake frame, and leaves all later bytes in the socket. Returns the JSON object in the frame's payload,
 * if there is one. Throws the peer's error if the frame is an `error` frame.
 */
export async function readControlFrame(socket: Socket, type: number, signal: AbortSignal): Promise<object | undefined> {
  const head = await readExactly(socket, frameHeaderBytes, signal);
  const length = head.readUInt32BE(1);
  if (length === 0 || length > maxControlBytes) throw createProtocolError("a frame has an invalid length");
  const payload = await readExactly(socket, length, signal);
  if (head[0] === frameTypes.error) throw decodeError(payload);
  if (head[0] !== type) throw createProtocolError("a frame has an unexpected type");
  return parseObject(payload);
}

export function createProtocolError(cause: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason: `invalid channel message: ${cause}` });
}

export function createDisconnectedError(cause?: unknown): SkeinError {
  const detail = cause === undefined ? "" : `: ${getErrorMessage(cause)}`;
  return new SkeinError("UNAVAILABLE", { reason: `the connection to the other node was interrupted${detail}` }, cause);
}

/** After the last frame is sent, the peer has this long to close its side of the connection. */
const closeTimeoutMs = 10_000;

/**
 * Closes the socket after its pending data has been sent. Incoming data is discarded until then, because closing a
 * socket with unread data resets the connection, and the peer would lose the last frames.
 */
export function closeGracefully(socket: Socket, lastFrame: Buffer = Buffer.alloc(0)): void {
  if (socket.destroyed) return;
  socket.resume();
  if (socket.writableEnded) return;
  socket.end(lastFrame, () => {
    const timer = setTimeout(() => socket.destroy(), closeTimeoutMs).unref();
    socket.once("close", () => clearTimeout(timer));
  });
}

async function readExactly(socket: Socket, length: number, signal: AbortSignal): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  const onClose = (): void => reject(createDisconnectedError(socket.errored ?? undefined));
  const onAbort = (): void => reject(signal.reason);
  const onReadable = (): void => {
    const bytes: Buffer | null = socket.read(length);
    if (bytes === null) return;
    socket.off("readable", onReadable);
    if (bytes.length === length) resolve(bytes);
    else onClose();
  };
  signal.throwIfAborted();
  if (socket.destroyed) onClose();
  socket.on("readable", onReadable).on("close", onClose);
  signal.addEventListener("abort", onAbort);
  try {
    onReadable();
    return await promise;
  } finally {
    socket.off("readable", onReadable).off("close", onClose);
    signal.removeEventListener("abort", onAbort);
  }
}

function parseObject(payload: Buffer): object | undefined {
  try {
    const value: unknown = JSON.parse(payload.toString());
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined; // Callers treat `undefined` as an invalid message.
  }
}
