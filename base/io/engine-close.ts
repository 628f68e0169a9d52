import type { Readable } from "node:stream";

/**
 * The engine closes the connection when a command exits. If the command has not read all of its input, that causes an
 * error on the socket, which loses nothing unless the reader of the output was behind.
 */
export function hasLostOutput(connection: Readable, error: Error): boolean {
  const isClosedByEngine = "code" in error && (error.code === "EPIPE" || error.code === "ECONNRESET");
  return !isClosedByEngine || connection.isPaused();
}
