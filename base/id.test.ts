import { expect, test } from "vitest";
import { idFrom, idLength } from "./id.ts";

test("an id has 25 characters of Swarm's alphabet and follows from the chance it is given", () => {
  const random = Uint8Array.from({ length: idLength }, (_, index) => index * 10);
  const id = idFrom(random);
  expect(id).toMatch(/^[0-9a-z]{25}$/);
  expect(idFrom(random)).toBe(id);
  expect(idFrom(random.map((byte) => byte + 1))).not.toBe(id);
});
