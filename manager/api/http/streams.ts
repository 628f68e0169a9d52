type IteratorOutcome<Item> = IteratorResult<Item> | { readonly error: unknown };

/**
 * Merges two streams as their items arrive. The result ends when `main` ends, or when either stream fails.
 * `Promise.race` is avoided because it leaks memory: the pending promise of an idle stream would retain every item of
 * the other stream.
 */
export async function* mergeStreams<Item>(main: AsyncIterable<Item>, side: AsyncIterable<Item>): AsyncGenerator<Item> {
  const mainItems = main[Symbol.asyncIterator]();
  /** Holds at most one result per stream. */
  const pendingResults: { readonly from: AsyncIterator<Item>; readonly result: IteratorOutcome<Item> }[] = [];
  let wake = (): void => undefined;
  const request = async (from: AsyncIterator<Item>): Promise<void> => {
    const result = await from.next().catch((error: unknown) => ({ error }));
    pendingResults.push({ from, result });
    wake();
  };
  void request(mainItems);
  void request(side[Symbol.asyncIterator]());
  for (;;) {
    const next = pendingResults.shift();
    if (next === undefined) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      continue;
    }
    const { from, result } = next;
    if ("error" in result) throw result.error;
    if (result.done && from === mainItems) return;
    if (result.done) continue;
    yield result.value;
    void request(from);
  }
}

const newline = 10;

/**
 * Regroups the chunks of a stream so that each chunk contains only whole lines. Two such streams can then be merged
 * without splitting any line.
 */
export async function* chunkByLines(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const pending: Uint8Array[] = [];
  for await (const part of parts) {
    const end = part.lastIndexOf(newline) + 1;
    if (end > 0) yield Buffer.concat([...pending.splice(0), part.subarray(0, end)]);
    pending.push(part.subarray(end));
  }
  const rest = Buffer.concat(pending);
  if (rest.length > 0) yield rest;
}

export function encodeJsonLine(value: object): Uint8Array {
  return Buffer.from(`${JSON.stringify(value)}\n`);
}
