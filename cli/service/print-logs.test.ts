import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { encodeFrame } from "../../model/shared/run-protocol.ts";
import { printLogs } from "./print-logs.ts";

test("prints consecutive lines with one write, and keeps the order of stdout, stderr and an error", async () => {
  const details =
    "com.docker.swarm.node.id=n,com.docker.swarm.service.id=s,com.docker.swarm.task.id=t,skein.task=web.1";
  const lines = [
    ["stdout", "a"],
    ["stdout", "b"],
    ["stderr", "c"],
    ["stdout", "d"],
    ["system", "failed"],
  ] as const;
  const chunk = Buffer.concat(lines.map(([stream, text]) => encodeFrame(stream, Buffer.from(`${details} ${text}\n`))));
  const writes: string[] = [];
  const exact = { print: (text) => writes.push(`out ${text}`), warn: (text) => writes.push(`err ${text}`) };
  const context = { api: { stream: async () => Readable.from([chunk]) }, terminal: { exact } };
  const printing = printLogs(context, { grep: [], "no-resolve": true }, { path: "", isTty: false, slots: 1 });
  await expect(printing).rejects.toThrow("error from daemon in stream");
  expect(writes).toEqual(["out s.1.t@n    | a\ns.1.t@n    | b\n", "err s.1.t@n    | c\n", "out s.1.t@n    | d\n"]);
});
