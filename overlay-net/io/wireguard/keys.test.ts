import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { afterAll, expect, test } from "vitest";
import { createKeyPair, createPresharedKeyDeriver, readKeyPair } from "./keys.ts";

const directory = mkdtempSync(`${tmpdir()}/skein-key-`);
afterAll(() => rmSync(directory, { recursive: true }));

test("stores the key so that it survives a restart and is unreadable by other users", () => {
  const pair = createKeyPair(directory, 3);
  expect([readKeyPair(directory), statSync(`${directory}/key.json`).mode & 0o777]).toEqual([pair, 0o600]);
});

test("derives a unique preshared key for each node pair", () => {
  const [left, right, third] = [createKeyPair(directory, 0), createKeyPair(directory, 0), createKeyPair(directory, 0)];
  const key = createPresharedKeyDeriver(left, "secret")(right.publicKey);
  expect(createPresharedKeyDeriver(right, "secret")(left.publicKey)).toBe(key);
  expect(createPresharedKeyDeriver(third, "secret")(left.publicKey)).not.toBe(key);
  expect(createPresharedKeyDeriver(right, "another")(left.publicKey)).not.toBe(key);
  expect(createPresharedKeyDeriver(left, "secret")(Buffer.alloc(32).toString("base64"))).toBeUndefined();
});
