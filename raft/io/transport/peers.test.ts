import * as grpc from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { Peers } from "./peers.ts";

const noop = (): void => undefined;

function peers(): Peers {
  return new Peers({
    self: { id: 1, address: "127.0.0.1:1" },
    credentials: () => grpc.credentials.createInsecure(),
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
