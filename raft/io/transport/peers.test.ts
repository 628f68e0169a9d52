import * as grpc from "@grpc/grpc-js";
import { expect, onTestFinished, test, vi } from "vitest";
import { Peers } from "./peers.ts";

const noop = (): void => undefined;

function peers(credentials = () => grpc.credentials.createInsecure()): Peers {
  return new Peers({
    self: { id: 1, address: "127.0.0.1:1" },
    credentials,
    peerName: () => undefined,
    slowness: () => 1,
    log: noop,
    onLost: noop,
    onGone: noop,
    onRemoved: noop,
  });
}

test("responds to a removed member at its last known address", () => {
  const addressBook = peers();
  addressBook.setMembers(new Map([[2, "127.0.0.1:2"]]));
  addressBook.setMembers(new Map());
  expect(addressBook.getAddress(2)).toBe("127.0.0.1:2");
  addressBook.setMembers(new Map([[2, "127.0.0.1:3"]]));
  expect(addressBook.getAddress(2)).toBe("127.0.0.1:3");
  addressBook.close();
});

test("uses a member's advertised address until a configuration change sets a new address", () => {
  const addressBook = peers();
  addressBook.setMembers(new Map([[2, "127.0.0.1:2"]]));
  addressBook.hint(2, "127.0.0.1:3");
  expect(addressBook.getAddress(2)).toBe("127.0.0.1:3");
  addressBook.setMembers(new Map([[2, "127.0.0.1:4"]]));
  expect(addressBook.getAddress(2)).toBe("127.0.0.1:4");
  addressBook.close();
});

test("opens no connection after it was closed, for example when a pending disk write is acknowledged", () => {
  const credentials = vi.fn(() => grpc.credentials.createInsecure());
  const addressBook = peers(credentials);
  addressBook.hint(2, "127.0.0.1:2");
  addressBook.close();
  addressBook.send({ kind: "timeoutNow", from: 1, to: 2, term: 1 });
  expect(credentials).not.toHaveBeenCalled();
});

test("does not reconnect a channel that was closed while its peer was unreachable", async () => {
  const close = vi.spyOn(grpc.Client.prototype, "close");
  onTestFinished(() => close.mockRestore());
  const addressBook = peers();
  addressBook.setMembers(new Map([[2, "127.0.0.1:2"]]));
  addressBook.close();
  const listChannels = () =>
    close.mock.contexts.map((client) => client.getChannel()).filter((channel) => channel.getTarget().endsWith(":2"));
  await vi.waitFor(() => expect(listChannels().length).toBeGreaterThanOrEqual(2), 60_000);
  for (const channel of listChannels())
    expect(channel.getConnectivityState(false)).toBe(grpc.connectivityState.SHUTDOWN);
});
