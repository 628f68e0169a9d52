import * as grpc from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { authority } from "../../../proto/rpc.ts";
import { allowedCallers } from "../../authz/node-rpc.ts";
import { generateKey } from "../../ca/io/key.ts";
import { createRequest } from "../../ca/io/request.ts";
import { networkSpec, serviceSpec } from "../../plan/scenario/spec.ts";
import type { State } from "../../store/state.ts";
import { callerKinds, methods, type SingleManager, startManager } from "../test/single-manager.ts";
import { callOnce } from "./calls.ts";
import { channelNames } from "./trust.ts";

/*
 * Calls every RPC as an authorized caller, with a wrong type, size or content in each field. The manager must keep
 * running, and only the caller's own stored objects may change.
 */

/** Encodes a protobuf field without regard to the message definition. */
function field(number: number, wire: number, content: Buffer): Buffer {
  const size = wire === 2 ? varint(BigInt(content.length)) : Buffer.alloc(0);
  return Buffer.concat([varint(BigInt((number << 3) | wire)), size, content]);
}

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  for (let rest = value; ; rest >>= 7n) {
    if (rest < 128n) return Buffer.from([...bytes, Number(rest)]);
    bytes.push(Number(rest & 127n) | 128);
  }
}

function double(value: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeDoubleLE(value);
  return bytes;
}

const numbers = [double(Number.NaN), double(-1), double(1e308), double(0.5)];
const texts = ["", "x", "constructor", "__proto__", "\u001b[2J\n", "0".repeat(70_000), "[".repeat(70_000)];
const documents = [
  5,
  null,
  [],
  {},
  { genericResources: 5, hostname: 5, networks: ["x"], listening: 7 },
  { taskId: {} },
];
const contents = [
  ...texts.map((text) => Buffer.from(text)),
  ...documents.map((document) => Buffer.from(JSON.stringify(document))),
  Buffer.from([0xff, 0xfe, 0x00, 0x80]),
];
const places = [1, 2, 3, 4, 5, 6];
const plain = places.flatMap((place) => [
  field(place, 0, varint(2n ** 64n - 1n)),
  field(place, 5, Buffer.alloc(4, 0xff)),
  ...numbers.map((number) => field(place, 1, number)),
  ...contents.map((content) => field(place, 2, content)),
]);
/**
 * The malformed inputs are a truncated message, an empty message, and each of the fields above used in place of a
 * nested message.
 */
const wrong = [Buffer.alloc(0), Buffer.from([0x0a, 0x7f]), ...plain];
const nested = places.flatMap((place) => plain.map((part) => field(place, 2, part)));
const hello = field(1, 2, Buffer.alloc(0));

let single: SingleManager;
beforeAll(async () => {
  single = await startManager();
});
afterAll(() => single.close());

const callerOf = { anybody: "nobody", node: "worker", manager: "manager", peer: "manager", rival: "manager" } as const;

test.each(methods.map((method) => ({ path: method.path, method })))(
  "survives malformed messages sent to $path",
  async ({ path, method }) => {
    const kind = callerOf[allowedCallers[path] ?? "anybody"];
    const client = new grpc.Client(single.address, callerKinds[kind](), { ...channelNames });
    const before = getRows(single.manager.store.state);
    const say = (...messages: readonly Buffer[]): Promise<grpc.status> => {
      const same = (bytes: Buffer): Buffer => bytes;
      const metadata = new grpc.Metadata();
      metadata.set("raft-from", "7");
      metadata.set("raft-to", "1");
      const call = client.makeBidiStreamRequest(method.path, same, same, metadata, { deadline: Date.now() + 20_000 });
      call.on("data", () => undefined);
      call.on("error", () => undefined);
      for (const message of messages) call.write(message);
      call.end();
      return new Promise((resolve) => call.on("status", ({ code }) => resolve(code)));
    };
    const isSession = path.endsWith("/Session");
    const hasParts = isSession || /PublishLog|Deliver|Install/.test(path);
    for (const message of [...wrong, ...(hasParts ? nested : [])]) {
      const code = await (isSession ? say(hello, message) : say(message));
      expect(code, `a response to ${message.subarray(0, 40).toString("hex")}`).not.toBe(grpc.status.DEADLINE_EXCEEDED);
    }
    client.close();
    expect(single.fatal).toEqual([]);
    expect(getRows(single.manager.store.state)).toEqual(before);
    await runAdminCommand(path.replaceAll(/\W/g, "-").slice(1));
  },
);

test.each([
  ["description", Buffer.from('{"genericResources":5}'), "genericResources must be a list of objects"],
  ["description", Buffer.from('{"networks":["x"]}'), "networks[0] must be a subnet"],
  ["dataPathAddress", "10.0.0.1\nadd rule ip skein", "data path address must be an IPv4 address"],
  ["availability", "always", 'invalid Availability: "always"'],
])("rejects a join request with an invalid field: %s", async (name, value, why) => {
  const before = single.manager.store.state.count("node");
  const settings = { address: single.address, credentials: callerKinds.nobody(), signal: AbortSignal.timeout(10_000) };
  const token = single.manager.store.state.cluster().joinTokens.worker;
  const question = { token, request: createRequest(generateKey()), [name]: value };
  await expect(callOnce(authority.issue, question, settings)).rejects.toThrow(why);
  expect(single.manager.store.state.count("node")).toBe(before);
});

/** Runs an admin command that reads the data reported by nodes: hostnames, networks and ports. */
async function runAdminCommand(name: string): Promise<void> {
  const leader = single.manager.leading();
  const signal = AbortSignal.timeout(10_000);
  const service = serviceSpec(name, ["constraint=node.hostname==w9", "port=8080:80"]);
  const made = await leader.submit({ kind: "createService", spec: service }, signal);
  await leader.submit({ kind: "removeService", id: asId(made.id ?? "") }, signal);
  await leader.submit({ kind: "createNetwork", spec: networkSpec(name, []) }, signal);
}

/**
 * Returns all stored objects, except the objects that belong to the calling nodes. Ignores the status of nodes that
 * never started, including the times at which they were marked down.
 */
function getRows(state: State): readonly string[] {
  const nodes = [...state.nodes()].filter(({ id }) => id !== asId("w1") && id !== asId("m2"));
  const still = nodes.map(({ meta, status, recentDowns, ...row }) => row);
  return [state.cluster(), ...still, ...state.services(), ...state.networks()].map((row) => JSON.stringify(row));
}
