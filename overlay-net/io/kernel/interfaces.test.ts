import { networkInterfaces } from "node:os";
import { expect, test } from "vitest";
import { listInterfaces } from "./interfaces.ts";

test("returns the same addresses as os.networkInterfaces()", async () => {
  const expected = Object.entries(networkInterfaces()).map(([name, rows]) => [
    name,
    rows.map(({ address, family, internal, cidr }) => ({ address, family, internal, cidr })),
  ]);
  expect(expected).not.toEqual([]);
  expect(await listInterfaces()).toEqual(Object.fromEntries(expected));
});
