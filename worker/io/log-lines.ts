import { limits } from "../../base/limit.ts";
import type { LogLine } from "../engine/engine.ts";

/**
 * Cuts the engine's log lines for the leader. A long line is split, because a gRPC message has a size limit. No part ends inside a UTF-8
 * character, because clients decode each part alone: the engine cuts long lines every 16 KiB, wherever that is. The bytes of each stream
 * stay the same.
 */
export async function* splitLogLines(lines: AsyncIterable<LogLine>): AsyncGenerator<LogLine> {
  /** For each stream, the first bytes of a character whose other bytes are in the next line. */
  const incomplete = new Map<LogLine["stream"], LogLine>();
  for await (const line of lines) {
    const start = incomplete.get(line.stream)?.text;
    incomplete.delete(line.stream);
    let rest = start === undefined ? line.text : Buffer.concat([start, line.text]);
    do {
      const text = withWholeCharacters(rest.subarray(0, limits.logLineBytesMax));
      if (text.length === 0 && rest.length > 0) {
        incomplete.set(line.stream, { ...line, text: rest });
        break;
      }
      yield { ...line, text };
      rest = rest.subarray(text.length);
    } while (rest.length > 0);
  }
  yield* incomplete.values();
}

/** The bytes without an incomplete UTF-8 character at their end. */
function withWholeCharacters(bytes: Uint8Array): Uint8Array {
  for (let count = 1; count <= 3; count += 1) {
    // The leading ones of a character's first byte give its length. Continuation bytes have a single leading one.
    const ones = Math.clz32(~((bytes.at(-count) ?? 0) << 24));
    if (ones !== 1) return ones > count ? bytes.subarray(0, -count) : bytes;
  }
  return bytes;
}
