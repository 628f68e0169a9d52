import { expect, test } from "vitest";
import { limits } from "../../../model/shared/limit.ts";
import type { LogLine } from "../engine.ts";
import { LogLineDecoder } from "./log-frames.ts";

const encode = (text: string): Uint8Array => new TextEncoder().encode(text);
const plain = ({ stream, timestamp, text }: LogLine) => [stream, timestamp, new TextDecoder().decode(text)];

function frame(stream: number, text: string): Uint8Array {
  const payload = encode(text);
  const bytes = new Uint8Array(8 + payload.length);
  bytes[0] = stream;
  new DataView(bytes.buffer).setUint32(4, payload.length);
  bytes.set(payload, 8);
  return bytes;
}

const two = Uint8Array.from([...frame(1, "T1 one line\n"), ...frame(2, "T2 ä\n")]);

test.each([1, 3, 7, 8, 9, two.length])("decodes frames that arrive in chunks of %i bytes", (size) => {
  const frames = new LogLineDecoder(false);
  const lines: LogLine[] = [];
  for (let at = 0; at < two.length; at += size) lines.push(...frames.push(two.subarray(at, at + size)));
  expect(lines.map(plain)).toEqual([
    ["stdout", "T1", "one line\n"],
    ["stderr", "T2", "ä\n"],
  ]);
});

test("splits a TTY container's log into lines, although it has no frame headers", () => {
  const frames = new LogLineDecoder(true);
  expect(frames.push(encode("T1 a b")).map(plain)).toEqual([]);
  expect(frames.push(encode("c\r\nT2 d\r\n")).map(plain)).toEqual([
    ["stdout", "T1", "a bc\r\n"],
    ["stdout", "T2", "d\r\n"],
  ]);
});

test("splits a TTY line that has no newline into parts with the same timestamp", () => {
  const frames = new LogLineDecoder(true);
  const longLine = encode(`T1 ${"x".repeat(limits.logLineBytesMax)}`);
  const [first, ...others] = frames.push(longLine);
  expect(others).toEqual([]);
  expect(first).toMatchObject({ timestamp: "T1", text: longLine.subarray(3, limits.logLineBytesMax) });
  expect(frames.push(encode(" y\nT2 z\n")).map(plain)).toEqual([
    ["stdout", "T1", "xxx y\n"],
    ["stdout", "T2", "z\n"],
  ]);
});

test("removes the timestamps that the engine repeats within a long TTY line", () => {
  const part = "x".repeat(16_384);
  const lines = new LogLineDecoder(true).push(encode(`${`T1 ${part}`.repeat(5)}T1 end\r\n`));
  expect(lines.map((line) => plain(line)[2]).join("")).toBe(`${part.repeat(5)}end\r\n`);
});

test("rejects an oversized frame without waiting for the rest of the frame", () => {
  const head = Uint8Array.from([1, 0, 0, 0, 255, 255, 255, 255]);
  expect(() => new LogLineDecoder(false).push(head)).toThrow("a log line of 4294967295 bytes");
});
