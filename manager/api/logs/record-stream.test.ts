import { expect, test } from "vitest";
import { decodeRecords, encodeRecords, recordsHeader, toRecordRequest } from "./record-stream.ts";

const line = (taskId: string, stream: string, timestamp: string, bytes: readonly number[]) => ({
  ...{ kind: "line", nodeId: "n1", serviceId: "s1", taskId, name: `web.${taskId}` },
  ...{ stream, timestamp, text: Uint8Array.from(bytes) },
});
const records = [
  line("t1", "stdout", "1", [255, 0, 10]),
  line("t1", "stderr", "2", []),
  line("t1", "stdout", "3", [97]),
  line("t2", "stdout", "4", [98, 10]),
  { kind: "finished", taskId: "t2" },
  line("t1", "stderr", "5", [99]),
];

test.each([
  ["grouped lines", toRecordRequest({ headers: {} }), ["lines", "lines", "finished", "lines"]],
  [
    "one record per line, unless the request accepts groups",
    { headers: { [recordsHeader]: "1" } },
    records.map(({ kind }) => kind),
  ],
])("keeps the order and the bytes of the records with %s", (_name, call, kinds) => {
  const bytes = encodeRecords(records, call);
  expect(
    String(bytes)
      .trim()
      .split("\n")
      .map((text) => JSON.parse(text).kind),
  ).toEqual(kinds);
  const decoded = decodeRecords(bytes).map((record) =>
    "text" in record ? { ...record, text: Uint8Array.from(record.text) } : record,
  );
  expect(decoded).toEqual(records);
});
