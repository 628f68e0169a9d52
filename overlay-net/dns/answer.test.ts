import { type DecodedPacket, decode, encode, type OptAnswer } from "dns-packet";
import { describe, expect, test } from "vitest";
import { assertPresent } from "../../base/assert.ts";
import { asId } from "../../model/shared/id.ts";
import { encodeResponse, getForwardingDeniedResponse, type ResponseOptions, resolveClusterName } from "./answer.ts";
import { parseQuery } from "./message.ts";
import type { Zone } from "./zone.ts";

const app = asId<"network">("n-app");
const many = Array.from({ length: 10_000 }, (_, index) => `10.1.${index >> 8}.${index & 255}`);
const addresses = new Map([
  ["web", ["10.0.1.100"]],
  ["tasks.web", ["10.0.1.10", "10.0.1.11"]],
  ["some", many.slice(0, 31)], // The DNS name "many" has one more address than fits in a UDP response.
  ["many", many],
]);
const pointers = new Map([["10.0.1.100", "web.app"]]);
const ipv6 = {
  name: "app",
  addresses: new Map([["some", Array.from({ length: 18 }, (_, index) => `fd00::${index + 1}`)]]),
  pointers: new Map([["fd00::1a", "web.app"]]),
};
const task = { id: asId<"task">("t1"), networks: [app], confined: false, hasNameservers: false };
const zone: Zone = {
  self: "10.200.1.1",
  tasks: new Map([
    ["10.200.1.10", { ...task, gatewayAddress: "10.200.1.10" }],
    ["10.200.1.11", { ...task, gatewayAddress: "10.200.1.11", confined: true }],
    ["10.200.1.12", { ...task, gatewayAddress: "10.200.1.12", hasNameservers: true }],
  ]),
  networks: new Map([[app, { name: "app", addresses, pointers, ipv6 }]]),
};

describe("DNS responses", () => {
  test("rotates the order of the addresses", () => {
    const first = (rotation: number) => respond("tasks.web", "A", { protocol: "udp", rotation }).answers?.[0];
    expect([first(0), first(1)]).toMatchObject([{ data: "10.0.1.10" }, { data: "10.0.1.11", ttl: 5 }]);
  });

  test("supports IPv6 records and reverse lookups", () => {
    expect(respond("some", "AAAA")).toMatchObject({ flag_tc: true, answers: { length: 17 } });
    const { answers = [] } = respond("some.app", "AAAA", { protocol: "tcp", rotation: 0 });
    expect([answers.length, answers[0]]).toMatchObject([18, { type: "AAAA", data: "fd00::1" }]);
    expect(respond(`A.1.${"0.".repeat(28)}d.f.ip6.arpa`, "PTR").answers).toMatchObject([{ data: "web.app" }]);
  });

  test("responds with the question but no records when the name has no record of the requested type", () => {
    expect(respond("100.1.0.10.in-addr.arpa", "PTR").answers).toMatchObject([{ type: "PTR", data: "web.app", ttl: 5 }]);
    const empty = respond("Web", "AAAA");
    expect(empty).toMatchObject({ id: 7, type: "response", answers: [], questions: [{ name: "Web", type: "AAAA" }] });
    expect(empty).toMatchObject({ rcode: "NOERROR", flag_aa: true, flag_tc: false });
  });

  test.each([
    [undefined, 30],
    [1_232, 75],
    [65_535, 254],
  ])("truncates the response to the client's EDNS size (size: %s)", (udpPayloadSize, length) => {
    const edns = { type: "OPT", name: ".", udpPayloadSize } as OptAnswer;
    const additionals = udpPayloadSize === undefined ? [] : [edns];
    const query = assertPresent(
      parseQuery(encode({ questions: [{ name: "many", type: "A" }], additionals })),
      "a query",
    );
    const answer = assertPresent(resolveClusterName(zone, "10.200.1.10", query), "an answer");
    const message = encodeResponse(query, answer, { protocol: "udp", rotation: 0 });
    expect(message.length).toBeLessThanOrEqual(udpPayloadSize ?? 512);
    expect(decode(Buffer.from(message))).toMatchObject({ flag_tc: true, answers: { length } });
  });

  test.each([1, 2])("rotates through all addresses across truncated responses (rotation step: %d)", (stride) => {
    const answers = Array.from({ length: 50 }, (_, at) =>
      respond("many", "A", { protocol: "udp", rotation: at * stride }),
    );
    expect(new Set(answers.flatMap(({ answers = [] }) => answers.map((record) => JSON.stringify(record)))).size).toBe(
      1_500,
    );
  });

  test("includes as many records as fit in a TCP message", () => {
    const sizes = (["some", "many"] as const).map(
      (name) => respond(name, "A", { protocol: "tcp", rotation: 0 }).answers?.length,
    );
    expect(sizes).toEqual([31, 4_094]);
  });
});

describe("external names", () => {
  test.each([
    ["forwards a task's query", "10.200.1.10", undefined],
    ["forwards the node's own query", "10.200.1.1", undefined],
    ["refuses a task with custom nameservers, so that the engine queries them", "10.200.1.12", "refused"],
    ["returns NXDOMAIN on an internal network", "10.200.1.11", "unknownName"],
    ["refuses an unknown mesh address", "10.200.1.99", "refused"],
    ["refuses a client on the host's network", "192.0.2.1", "refused"],
  ])("%s", (_, client, code) => {
    expect(resolveClusterName(zone, client, { name: "example.org", type: 1 })).toBeUndefined();
    expect(getForwardingDeniedResponse(zone, client, () => false)?.code).toBe(code);
  });

  test("forwards queries from a container that is on both an internal network and the default bridge", () => {
    expect(getForwardingDeniedResponse(zone, "10.200.1.11", (client) => client === "10.200.1.11")).toBeUndefined();
  });

  test("resolves cluster names but no external names on internal networks", () => {
    const lookUp = (client: string) => resolveClusterName(zone, client, { name: "web", type: 1 });
    expect([lookUp("10.200.1.11")?.addresses, lookUp("10.200.1.99")]).toEqual([["10.0.1.100"], undefined]);
  });
});

function respond(
  name: string,
  type: "A" | "AAAA" | "PTR",
  options: ResponseOptions = { protocol: "udp", rotation: 0 },
): DecodedPacket {
  const query = assertPresent(parseQuery(encode({ id: 7, questions: [{ name, type }] })), "a question");
  const answer = assertPresent(resolveClusterName(zone, "10.200.1.10", query), name);
  return decode(Buffer.from(encodeResponse(query, answer, options)));
}
