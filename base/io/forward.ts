import type { Readable, Writable } from "node:stream";

/**
 * The source is paused while the destination has this many unwritten bytes. With megabytes, the buffers would survive
 * the minor collections in streamed-bytes.ts, and the full collections would cost more than the larger writes save.
 */
const maxPendingBytes = 256 * 1024;

/**
 * Like `pipe` without ending the destination, but combines the chunks that arrive in one iteration of the event loop into
 * one write. TLS delivers at most 16 KiB per chunk, and the system calls for such small writes cost more CPU time than
 * the encryption. Returns a function that stops forwarding.
 */
export function forward(from: Readable, to: Writable): () => void {
  let isCorked = false;
  const uncork = (): void => {
    isCorked = false;
    to.uncork();
  };
  const onData = (chunk: Buffer): void => {
    if (!to.writable) return;
    if (!isCorked) {
      isCorked = true;
      to.cork();
      setImmediate(uncork);
    }
    if (!to.write(chunk) && to.writableLength >= maxPendingBytes) from.pause();
  };
  const onDrain = (): void => void from.resume();
  to.on("drain", onDrain);
  from.on("data", onData).resume();
  return () => {
    from.off("data", onData);
    to.off("drain", onDrain);
  };
}
