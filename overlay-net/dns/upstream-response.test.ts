import { type Answer, decode, encode, type Packet } from "dns-packet";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { type DnsQuery, parseQuery } from "./message.ts";
import { classifyResponse, truncateResponse } from "./upstream-response.ts";

const questions = [{ name: "web.example", type: "A" }] as const;
const a = (index: number): Answer => ({ name: "web.example", type: "A", ttl: 5, data: `192.0.2.${index}` });
const reply = (change: Partial<Packet>): Buffer =>
  encode({ type: "response", id: 7, questions: [...questions], ...change });

test.each([
  ["records", { answers: [a(1)] }, "answer", "answer"],
  ["no record of this type", { flags: 0x80 }, "answer", "answer"],
  ["an empty authoritative response", { flags: 0x400 }, "answer", "answer"],
  ["a referral to other nameservers", {}, "failure", "failure"],
  ["a truncated response", { flags: 0x280, answers: [a(1)] }, "answer", "failure"],
  ["format error", { flags: 0x81 }, "failure", "failure"],
  ["server failure", { flags: 0x82 }, "failure", "failure"],
  ["no such name", { flags: 0x83 }, "denial", "denial"],
  ["refused", { flags: 0x85 }, "failure", "failure"],
] as const)("classifies an upstream response as an answer, a denial or a failure (%s)", (_, change, byUdp, byTcp) => {
  const message = reply(change as Partial<Packet>);
  expect([classifyResponse(message, "udp"), classifyResponse(message, "tcp")]).toEqual([byUdp, byTcp]);
});

describe("truncating an oversized upstream response", () => {
  const query = parseQuery(encode({ type: "query", id: 7, questions: [...questions] })) as DnsQuery;

  test("keeps the records that fit and sets the TC flag", () => {
    const long = reply({ answers: Array.from({ length: 200 }, (_, index) => a(index)), additionals: [a(201)] });
    const cut = truncateResponse(long, query);
    expect(cut.length).toBeLessThanOrEqual(512);
    const { flag_tc, answers = [], additionals } = decode(Buffer.from(cut)) as Packet & { flag_tc: boolean };
    expect({ flag_tc, additionals }).toEqual({ flag_tc: true, additionals: [] });
    expect(answers.length).toBeGreaterThan(15);
    expect(truncateResponse(long, { ...query, datagramMax: 60_000 })).toBe(long);
  });

  test("leaves the TC flag clear when only additional records are dropped", () => {
    const long = reply({ answers: [a(1)], additionals: Array.from({ length: 200 }, (_, index) => a(index)) });
    expect(decode(Buffer.from(truncateResponse(long, query)))).toMatchObject({
      flag_tc: false,
      answers: [{ data: "192.0.2.1" }],
    });
  });

  test("truncates any upstream response to at most 512 bytes", () => {
    const head = reply({}).subarray(0, query.head.length);
    fc.assert(
      fc.property(
        fc.uint8Array({ minLength: 600, maxLength: 2_000 }),
        fc.uint8Array({ minLength: 6, maxLength: 6 }),
        (rest, counts) => {
          const message = Buffer.concat([head, rest]);
          message.set(counts, 6);
          expect(truncateResponse(message, query).length).toBeLessThanOrEqual(512);
        },
      ),
    );
  });
});
