import { decode, encode, type Packet, streamEncode } from "dns-packet";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { encodeFormatError, encodeResponse } from "./answer.ts";
import { FrameReader, frameMessage } from "./frames.ts";
import { type DnsQuery, isResponseTo, parseQuery } from "./message.ts";

/* Cross-checks Skein's DNS encoding and decoding against the dns-packet package. */

const label = fc.stringMatching(/^[a-zA-Z0-9_-]{1,20}$/);
const name = fc.array(label, { minLength: 1, maxLength: 5 }).map((labels) => labels.join("."));
const queryFields = fc.record({ id: fc.nat(0xffff), name, type: fc.constantFrom("A", "AAAA", "PTR", "TXT") });
const query = queryFields.map(({ id, ...question }) =>
  encode({ type: "query", id, flags: 0x0100, questions: [question] }),
);

/** Valid messages corrupted by changed bytes, truncation or trailing garbage. */
const mutated = fc
  .tuple(query, fc.array(fc.tuple(fc.nat(60), fc.nat(255)), { maxLength: 6 }), fc.nat(80), fc.uint8Array())
  .map(([message, changes, length, more]) => {
    const bytes = Uint8Array.from([...message.subarray(0, length), ...more]);
    for (const [at, byte] of changes) if (at < bytes.length) bytes[at] = byte;
    return bytes;
  });
const arbitraryBytes = fc.oneof(fc.uint8Array({ maxLength: 600 }), mutated, query);

test("parses queries encoded by dns-packet", () => {
  fc.assert(
    fc.property(queryFields, ({ id, ...question }) => {
      const additionals = [{ type: "OPT", name: ".", udpPayloadSize: 1_232, flags: 0, options: [] }] as never;
      const message = encode({ type: "query", id, questions: [question], additionals });
      expect(parseQuery(message)).toMatchObject({ name: question.name, datagramMax: 1_232 });
    }),
  );
  expect(parseQuery(encodeQuery({ name: "ünd.web", type: "A" }))).toMatchObject({
    name: "ünd.web",
    type: 1,
    datagramMax: 512,
  });
  expect(parseQuery(encodeQuery({ name: ".", type: "A" }))).toMatchObject({ name: "" });
});

test("always encodes a response that matches the query, even for arbitrary input", () => {
  fc.assert(
    fc.property(arbitraryBytes, fc.nat(200), (message, count) => {
      const question = parseQuery(message);
      const addresses = Array.from({ length: count }, (_, index) => `10.0.1.${index}`);
      const answers = (["udp", "tcp"] as const).map((protocol) =>
        question === undefined
          ? encodeFormatError(message)
          : encodeResponse(question, { code: "ok", addresses }, { protocol, rotation: count }),
      );
      for (const answer of answers) {
        if (answer === undefined) continue;
        expect([...answer.subarray(0, 2)]).toEqual([...message.subarray(0, 2)]);
        expect(question === undefined || isResponseTo(question, answer)).toBe(true);
        // A DNS response must never trigger another response. Otherwise two resolvers could respond to each other
        // forever.
        expect(parseQuery(answer)).toBeUndefined();
        expect(() => decode(Buffer.from(answer))).not.toThrow();
      }
    }),
    { numRuns: 2_000 },
  );
});

test.each([
  ["a dot within a label", [7, ..."web.app".split("").map(toCharCode), 0]],
  ["invalid UTF-8", [3, 0xff, 0xc3, 0x28, 0]],
  ["a NUL byte within a label", [3, 0x77, 0, 0x62, 0]],
])("treats an unusual name as unknown and echoes it unchanged (%s)", (_, labels) => {
  const question = parseOrThrow(Uint8Array.from([...header, ...labels, 0, 1, 0, 1]));
  expect(["web.app", "web", "w"]).not.toContain(question.name);
  const answer = encodeResponse(question, { code: "unknownName" }, { protocol: "udp", rotation: 0 });
  expect([...answer.subarray(12)]).toEqual([...labels, 0, 1, 0, 1]);
});

test.each([
  ["a compression pointer as the name", [0xc0, 12, 0, 1, 0, 1]],
  ["a pointer to zeros", [0xc0, 0, 0, 1, 0, 1]],
  ["a label that is too long", [64, ...Array<number>(64).fill(97), 0, 0, 1, 0, 1]],
  ["a name that is too long", [...Array.from({ length: 128 }, () => [1, 97]).flat(), 0, 0, 1, 0, 1]],
  ["a missing type", [1, 97, 0, 0]],
  ["a truncated name", [3, 97]],
  ["an oversized message", [1, 97, 0, 0, 1, 0, 1, ...Array<number>(20_000).fill(0)]],
])("responds with FORMERR to %s", (_, rest) => {
  const message = Uint8Array.from([...header, ...rest]);
  expect(parseQuery(message)).toBeUndefined();
  expect(decode(Buffer.from(encodeFormatError(message) ?? []))).toMatchObject({
    id: 7,
    rcode: "FORMERR",
    questions: [],
  });
});

test("quickly parses a large message with long compression pointer chains", () => {
  const message = Buffer.alloc(16_000, 0);
  Buffer.from([...header, 0, 0, 1, 0, 1]).copy(message);
  message.writeUInt16BE(1_000, 10);
  for (let at = 17; at < 4_000; at += 2) message.writeUInt16BE(0xc000 | Math.max(12, at - 2), at);
  for (let at = 4_000; at + 12 <= message.length; at += 12) message.writeUInt16BE(0xc000 | 3_998, at);
  // A parser that followed every compression pointer would need minutes for this loop.
  for (let times = 0; times < 20_000; times += 1) parseQuery(message);
  expect(parseQuery(message)?.name).toBe("");
});

describe("upstream response matching", () => {
  const question = parseOrThrow(encodeQuery({ name: "Web.example", type: "TXT" }));
  const answer = (change: Partial<Packet>): Buffer =>
    encode({ type: "response", id: 7, questions: [{ name: "web.EXAMPLE", type: "TXT" }], ...change });

  test.each([
    ["the same question in a different case", {}, true],
    ["a REFUSED response without the question", { flags: 5, questions: [] }, true],
    ["a successful response without the question", { questions: [] }, false],
    ["a different id", { id: 8 }, false],
    ["a different name", { questions: [{ name: "wab.example", type: "TXT" }] }, false],
    ["a different type", { questions: [{ name: "web.example", type: "A" }] }, false],
    ["a question", { type: "query" }, false],
  ] as const)("decides whether a message is the response to a query (%s: %j)", (_, change, matches) => {
    expect(isResponseTo(question, answer(change as Partial<Packet>))).toBe(matches);
  });

  test("does not apply case-insensitive matching to the record type", () => {
    const [sent, other] = [encodeQuery({ name: "web.example", type: "TXT" }), answer({})];
    sent.writeUInt16BE(65, sent.length - 4);
    expect(isResponseTo(parseOrThrow(sent), other)).toBe(false);
    other.writeUInt16BE(97, sent.length - 4);
    expect(isResponseTo(parseOrThrow(sent), other)).toBe(false);
    other.writeUInt16BE(65, sent.length - 4);
    expect(isResponseTo(parseOrThrow(sent), other)).toBe(true);
  });

  test("classifies arbitrary input without throwing", () => {
    fc.assert(
      fc.property(arbitraryBytes, (message) => {
        expect(typeof isResponseTo(question, message)).toBe("boolean");
      }),
    );
  });
});

test("reassembles TCP messages regardless of chunk boundaries", () => {
  const messages = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 8 });
  fc.assert(
    fc.property(messages, fc.array(fc.integer({ min: 1, max: 40 }), { minLength: 1 }), (sent, cuts) => {
      const stream = Buffer.concat(sent.map(frameMessage));
      const frames = new FrameReader();
      const received: Uint8Array[] = [];
      for (let [at, chunkIndex] = [0, 0]; at < stream.length; chunkIndex += 1) {
        const end = at + (cuts[chunkIndex % cuts.length] ?? 1);
        received.push(...frames.push(stream.subarray(at, end)));
        at = end;
      }
      expect(received.map((bytes) => [...bytes])).toEqual(sent.map((bytes) => [...bytes]));
    }),
  );
  expect(frameMessage(encodeQuery({ name: "a", type: "A" }))).toEqual(
    Uint8Array.from(streamEncode({ type: "query", id: 7, questions: [{ name: "a", type: "A" }] })),
  );
});

const header = [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];

function toCharCode(letter: string): number {
  return letter.charCodeAt(0);
}

function encodeQuery(question: { name: string; type: "A" | "TXT" }): Buffer {
  return encode({ type: "query", id: 7, questions: [question] });
}

function parseOrThrow(message: Uint8Array): DnsQuery {
  const question = parseQuery(message);
  if (question === undefined) throw new Error("failed to parse the test query");
  return question;
}
