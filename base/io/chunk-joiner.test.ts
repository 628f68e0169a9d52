import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Duplex } from "node:stream";
import fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { ChunkJoiner } from "./chunk-joiner.ts";
import { DockerHttp } from "./docker-client.ts";

const head = "HTTP/1.1 200 OK\r\nApi-Version: 1.41\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n";
const lastChunk = "0\r\n\r\n";

function toChunks(texts: readonly string[]): string {
  return texts.map((text) => `${text.length.toString(16)}\r\n${text}\r\n`).join("");
}

/** Returns the pieces of the body that Node's parser emits, and whether the response is complete. */
async function collect(response: IncomingMessage): Promise<{ pieces: readonly string[]; isComplete: boolean }> {
  const pieces: string[] = [];
  response.on("data", (piece: Buffer) => pieces.push(piece.toString())).on("error", () => undefined);
  await new Promise((resolve) => response.once("close", resolve));
  return { pieces, isComplete: response.complete };
}

async function parse(reads: readonly string[]): Promise<readonly [body: string, isComplete: boolean]> {
  const joiner = new ChunkJoiner();
  const socket = new Duplex({ read: () => undefined, write: (_bytes, _encoding, done) => done() });
  const outgoing = request({ createConnection: () => socket }).on("error", () => undefined);
  const result = new Promise<Awaited<ReturnType<typeof collect>>>((resolve) =>
    outgoing.once("response", (response) => resolve(collect(response))).end(),
  );
  for (const read of reads) socket.push(joiner.join(Buffer.from(read)));
  socket.push(null);
  const { pieces, isComplete } = await result;
  return [pieces.join(""), isComplete];
}

test("keeps the body wherever the reads end, and lets the parser detect a truncated response", async () => {
  const text = fc.string({ unit: fc.constantFrom("\r", "\n", "0", "a", " "), minLength: 1, maxLength: 40 });
  const property = fc.asyncProperty(fc.array(text), fc.array(fc.nat()), fc.nat(), async (texts, cuts, lostBytes) => {
    const split = (response: string): readonly string[] => {
      const ends = [...new Set([...cuts.map((cut) => cut % response.length), response.length])].filter(Boolean);
      return ends.sort((left, right) => left - right).map((end, index) => response.slice(ends[index - 1], end));
    };
    const body = toChunks(texts) + lastChunk;
    expect(await parse(split(head + body))).toEqual([texts.join(""), true]);
    const [start, isComplete] = await parse(split(head + body.slice(0, lostBytes % body.length)));
    expect([texts.join("").startsWith(start), isComplete]).toEqual([true, false]);
  });
  await fc.assert(property, { numRuns: 300 });
});

test.each([
  ["an unfinished chunk", [head, "1\r\na\r\n5\r\nbc"], "abc", false],
  ["a chunk extension", [head, "1\r\na\r\n1;x=y\r\nb\r\n1\r\nc\r\n", lastChunk], "abc", true],
  ["an invalid size", [head, "1\r\na\r\nxyz\r\nb\r\n", lastChunk], "a", false],
  ["a body without chunks", ["HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n1\r\n", "a\r\n"], "1\r\na\r\n", true],
])("passes on %s", async (_, reads, body, isComplete) => {
  expect(await parse(reads)).toEqual([body, isComplete]);
});

test("delivers the lines of an engine's stream that arrive together as one piece", async () => {
  const directory = mkdtempSync(join(tmpdir(), "skein-chunks-"));
  const lines = ["one\n", "two\n", "three\n"];
  const server = createServer((socket) => socket.once("data", () => socket.end(head + toChunks(lines) + lastChunk)));
  onTestFinished(() => {
    server.close();
    rmSync(directory, { recursive: true });
  });
  await once(server.listen(join(directory, "engine.sock")), "listening");
  const response = await new DockerHttp(join(directory, "engine.sock")).open({ path: "/logs", isLongLived: true });
  expect(await collect(response)).toEqual({ pieces: [lines.join("")], isComplete: true });
});
