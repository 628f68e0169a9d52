import { EngineError } from "../../../base/docker/error.ts";
import { toUnavailableError } from "../../../base/io/docker-client.ts";
import { limits } from "../../../model/shared/limit.ts";

/**
 * Parses a stream of JSON lines, and yields each value when its line is complete. Throws an EngineError of kind "away"
 * (engine unavailable) when the stream breaks.
 */
export async function* parseJsonLines(stream: AsyncIterable<unknown>): AsyncIterable<unknown> {
  const decoder = new TextDecoder();
  let rest = "";
  try {
    for await (const chunk of stream) {
      // The chunks are Buffers, because no encoding is set.
      const [first = "", ...others] = decoder.decode(chunk as Buffer, { stream: true }).split("\n");
      rest += first;
      if (rest.length > limits.engineLineMax) {
        throw new EngineError("away", `the engine sent a line of more than ${limits.engineLineMax} characters`);
      }
      // Search only the new chunk for newlines, so that a long line is not scanned again for every chunk.
      const last = others.pop();
      if (last === undefined) continue;
      for (const line of [rest, ...others]) if (line.trim() !== "") yield JSON.parse(line);
      rest = last;
    }
    if (rest.trim() !== "") yield JSON.parse(rest);
  } catch (error) {
    throw toUnavailableError(error);
  }
}
