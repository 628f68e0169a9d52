import { setImmediate } from "node:timers/promises";
import { limits } from "../../../model/shared/limit.ts";
import type { ApiResponse, BufferedResponse } from "../call.ts";

/** Converts a row to its JSON value. Returns undefined for a row that a filter excludes. */
type RowConverter<Row> = (row: Row) => unknown;

/**
 * Builds a JSON list response without blocking the event loop for long. A leader must keep sending heartbeats even
 * while it serializes gigabytes. A long list is therefore streamed: each event loop iteration sends one batch, and the
 * stream waits for a slow client. Stored objects are immutable, so the list shows the state at the time of this call.
 */
export function jsonList<Row>(rows: readonly Row[], convert: RowConverter<Row>): ApiResponse {
  const batches = serializeInBatches(rows, convert);
  const first = batches.next();
  const body = first.done ? Buffer.from(`[${first.value}]\n`) : streamList(first.value, batches);
  return { status: 200, headers: { "content-type": "application/json" }, body };
}

/** Prepends values to a `jsonList` response without parsing it. */
export function prependToList(values: readonly unknown[], list: BufferedResponse): ApiResponse {
  const rest = list.body.subarray("[".length);
  const separator = values.length === 0 || rest.toString("utf8", 0, 1) === "]" ? "" : ",";
  const start = Buffer.from(`${JSON.stringify(values).slice(0, -"]".length)}${separator}`);
  return { ...list, body: Buffer.concat([start, rest]) };
}

/**
 * Serializes the rows in batches of comma-separated JSON values. The generator returns the last batch and yields all
 * earlier batches. A batch can be empty.
 */
export function* serializeInBatches<Row>(rows: Iterable<Row>, convert: RowConverter<Row>): Generator<string, string> {
  let batch = "";
  let count = 0;
  for (const row of rows) {
    if (count >= limits.listBatchRowsMax || batch.length >= limits.listBatchLengthMax) {
      yield batch;
      [batch, count] = ["", 0];
    }
    count += 1;
    const value = convert(row);
    if (value !== undefined) batch += `${batch === "" ? "" : ","}${JSON.stringify(value)}`;
  }
  return batch;
}

async function* streamList(first: string, batches: Generator<string, string>): AsyncGenerator<Uint8Array> {
  yield Buffer.from(`[${first}`);
  for (let hasValues = first !== ""; ; ) {
    await setImmediate();
    const { done, value } = batches.next();
    if (value !== "") yield Buffer.from(hasValues ? `,${value}` : value);
    hasValues ||= value !== "";
    if (done) break;
  }
  yield Buffer.from("]\n");
}
