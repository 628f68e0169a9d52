import { expect, test } from "vitest";
import { limits } from "../../../model/shared/limit.ts";
import { bufferResponse } from "../call.ts";
import { jsonList, prependToList } from "./json-list.ts";

const batch = limits.listBatchRowsMax;
const rows = Array.from({ length: 3 * batch }, (_, at) => at);

test.each([
  ["no row", []],
  ["only a row of the first batch", [0]],
  ["only a row of the last batch", [3 * batch - 1]],
  ["no row of the middle batch", [1, 2, 2 * batch, 2 * batch + 1]],
])("a streamed list is valid JSON when a filter leaves %s", async (_, listed: number[]) => {
  const list = await bufferResponse(Promise.resolve(jsonList(rows, (row) => (listed.includes(row) ? row : undefined))));
  expect(list.body.toString()).toBe(`${JSON.stringify(listed)}\n`);
  for (const first of [[], ["a", "b"]]) {
    expect(prependToList(first, list).body.toString()).toBe(`${JSON.stringify([...first, ...listed])}\n`);
  }
});

test("a short list is not streamed", () => {
  expect(jsonList([1, 2], (row) => row).body).toEqual(Buffer.from("[1,2]\n"));
});
