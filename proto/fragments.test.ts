import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { FragmentReceiver, FragmentSender, fragmentBytes } from "./fragments.ts";

/** Creates a sender and a receiver. Fragments are delivered when the test calls `drain`. */
function createPair(): { readonly sender: FragmentSender; drain(): readonly Buffer[] } {
  const receiver = new FragmentReceiver(10 * fragmentBytes);
  const received: Buffer[] = [];
  const waiting: (() => void)[] = [];
  const sender = new FragmentSender({
    write: (fragment, done) => {
      const message = receiver.add(fragment);
      if (message !== undefined) received.push(message);
      waiting.push(done);
    },
  });
  const drain = (): readonly Buffer[] => {
    while (waiting.length > 0) waiting.shift()?.();
    return received;
  };
  return { sender, drain };
}

const toStrings = (messages: readonly Buffer[]): readonly string[] => messages.map((bytes) => bytes.toString("base64"));

test("delivers messages of any size intact and in order", () => {
  const { sender, drain } = createPair();
  const sizes = [0, 1, fragmentBytes - 1, fragmentBytes, fragmentBytes + 1, 10 * fragmentBytes];
  const messages = sizes.map((size) => randomBytes(size));
  for (const message of messages) sender.send(message);
  expect(toStrings(drain())).toEqual(toStrings(messages));
  expect(sender.isIdle).toBe(true);
});

test("delivers an urgent message ahead of a partly sent background message", () => {
  const { sender, drain } = createPair();
  const [reply, report] = [randomBytes(3 * fragmentBytes), randomBytes(2 * fragmentBytes)];
  sender.send(reply, "background");
  sender.send(report);
  expect(toStrings(drain())).toEqual(toStrings([report, reply]));
});

test("rejects an unknown lane, an undersized fragment and an oversized message", () => {
  const receiver = new FragmentReceiver(fragmentBytes);
  const bytes = new Uint8Array(fragmentBytes);
  expect(() => receiver.add({ lane: 2, bytes })).toThrow("unknown lane 2");
  expect(() => receiver.add({})).toThrow("fragment is too short (0 bytes)");
  receiver.add({ bytes });
  expect(() => receiver.add({ bytes, last: true })).toThrow(`larger than ${fragmentBytes} bytes`);
});
