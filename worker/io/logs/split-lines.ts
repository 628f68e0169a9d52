import { limits } from "../../../model/shared/limit.ts";
import type { LogLine } from "../../engine/engine.ts";

const { logLineBytesMax } = limits;

/**
 * Splits the engine's log lines into parts that fit into gRPC messages to the leader. A part never ends in the middle
 * of a UTF-8 character, because clients decode each part separately. The engine itself splits long lines at 16 KiB,
 * sometimes inside a character. This function rejoins the characters that the engine has split, and leaves all other
 * bytes unchanged.
 */
export async function* splitLogLines(batches: AsyncIterable<readonly LogLine[]>): AsyncGenerator<readonly LogLine[]> {
  /** For each stream, the first bytes of a character whose remaining bytes are in the next line. */
  const incompleteLines = new Map<LogLine["stream"], LogLine>();
  const split = (line: LogLine, parts: LogLine[]): void => {
    const start = incompleteLines.get(line.stream)?.text;
    if (start !== undefined) incompleteLines.delete(line.stream);
    let rest = start === undefined ? line.text : Buffer.concat([start, line.text]);
    for (;;) {
      const text = trimIncompleteCharacter(rest.length > logLineBytesMax ? rest.subarray(0, logLineBytesMax) : rest);
      if (text.length === 0 && rest.length > 0) return void incompleteLines.set(line.stream, { ...line, text: rest });
      parts.push(text === line.text ? line : { ...line, text });
      if (text === rest) return;
      rest = rest.subarray(text.length);
    }
  };
  for await (const lines of batches) {
    const parts: LogLine[] = [];
    for (const line of lines) split(line, parts);
    yield parts;
  }
  yield [...incompleteLines.values()];
}

/** Trims an incomplete UTF-8 character from the end. */
function trimIncompleteCharacter(bytes: Uint8Array): Uint8Array {
  for (let count = 1; count <= 3; count += 1) {
    // In UTF-8, the first byte of an n-byte character starts with n bits that are set to 1, unless the character is
    // ASCII. A continuation byte starts with exactly one such bit.
    const leadingOneBits = Math.clz32(~((bytes.at(-count) ?? 0) << 24));
    if (leadingOneBits !== 1) return leadingOneBits > count ? bytes.subarray(0, -count) : bytes;
  }
  return bytes;
}
