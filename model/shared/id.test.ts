import { expect, test } from "vitest";
import { idFromBytes, idLength } from "./id.ts";

test("derives a 25-character ID in Swarm's alphabet from the random bytes", () => {
  const random = Uint8Array.from({ length: idLength }, (_, index) => index * 10);
  const id = idFromBytes(random);
  expect(id).toMatch(/^[0-9a-z]{25}$/);
  expect(idFromBytes(random)).toBe(id);
  expect(idFromBytes(random.map((byte) => byte + 1))).not.toBe(id);
});
