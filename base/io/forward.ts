import type { Readable, Writable } from "node:stream";

/**
 * The source is paused when this many bytes are waiting to be written to the destination. A limit of several megabytes
 * would allow larger writes, but would be slower overall. The buffers would survive minor garbage collections (see
 * streamed-bytes.ts), so expensive full collections would be needed to free them.
 */
const maxPendingBytes = 256 * 1024;

/**
 * Pipes `from` into `to` without ending `to`, and returns a function that stops forwarding. Chunks that arrive in the
 * same event loop iteration are combined into one write. TLS delivers at most 16 KiB per chunk, and the system calls
 * for such small writes would cost more CPU time than the encryption.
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
