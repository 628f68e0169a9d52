import { LogFrameDecoder } from "../../base/docker/log-frames.ts";

/*
 * The connection to a one-off task carries frames in Docker's multiplexed format, in both directions. Control messages
 * are JSON on the "system" stream. Neither side treats a closed connection as the end of the data: input ends with an
 * empty frame, and output ends with an exit code.
 */

/** A message to the client. A message without fields is a keepalive. */
export interface RunEvent {
  /** The reason why the command has not started yet. */
  readonly Waiting?: string;
  /** The client may now send input. */
  readonly IsAttached?: true;
  /** The command has exited, and all its output has been sent. */
  readonly ExitCode?: number;
  readonly Error?: string;
}

/** A message from the client. */
export interface TerminalSize {
  readonly Height: number;
  readonly Width: number;
}

const streamNumbers = { stdin: 0, stdout: 1, stderr: 2, system: 3 } as const;

export function encodeFrame(stream: keyof typeof streamNumbers, payload: Uint8Array): Uint8Array<ArrayBuffer> {
  const frame = new Uint8Array(8 + payload.length);
  frame[0] = streamNumbers[stream];
  new DataView(frame.buffer).setUint32(4, payload.length);
  frame.set(payload, 8);
  return frame;
}

export function encodeMessage(message: RunEvent | TerminalSize): Uint8Array<ArrayBuffer> {
  return encodeFrame("system", new TextEncoder().encode(JSON.stringify(message)));
}

export function decodeEvent(payload: Uint8Array): RunEvent {
  return JSON.parse(new TextDecoder().decode(payload)) as RunEvent; // The cast is safe because a manager wrote the frame.
}

export function createFrameDecoder(): LogFrameDecoder {
  return new LogFrameDecoder({ createError: () => new Error("the stream is not in Docker's multiplexed format") });
}
