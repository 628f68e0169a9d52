import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { createProof, fingerprintUnlockKey, seal, unseal } from "../../ca/io/seal.ts";
import { formatUnlockKey } from "../../ca/unlock-key.ts";
import { PreviousKeyHandler } from "./previous-unlock-key.ts";

const [current, previous, foreign] = [newKey(), newKey(), newKey()];
const from = (peer: string) => ({ getPeer: () => peer });
const here = from("10.0.0.3:41000");

function newKey(): string {
  return formatUnlockKey(randomBytes(32));
}

function requested(by: string, lockedBy = fingerprintUnlockKey(previous), nodeId = "m3") {
  const question = { nodeId, lockedBy, nonce: randomBytes(32) };
  return { ...question, proof: createProof(by, question) };
}

function handler(keys: readonly string[] = [current, previous], pauseMs = 5): PreviousKeyHandler {
  return new PreviousKeyHandler({ keys: () => keys, isRemoved: (id) => id === "gone", delayMs: pauseMs });
}

test("returns the encrypted previous key to a caller that holds the current key", async () => {
  const { sealed } = await handler().handle(requested(current), here);
  const text = Buffer.from(sealed ?? []).toString();
  expect(unseal(text, current, "a former unlock key")).toBe(previous);
  expect(unseal(text, foreign, "a former unlock key")).toBeUndefined();
  expect(unseal(text, current, "a manager's disk")).toBeUndefined();
  expect(text).not.toContain(previous);
});

test.each([
  ["a previous key", requested(previous), "incorrect unlock key for this swarm"],
  ["another swarm's key", requested(foreign), "incorrect unlock key for this swarm"],
  ["a proof for another node", { ...requested(current), nodeId: "m4" }, "incorrect unlock key for this swarm"],
  ["a proof for another key", { ...requested(current), lockedBy: "x" }, "incorrect unlock key for this swarm"],
  ["a disk locked with an unknown key", requested(current, fingerprintUnlockKey(foreign)), "unlock key"],
  ["a removed node", requested(current, undefined, "gone"), "node gone was removed from this swarm"],
  ["no proof", { ...requested(current), proof: null }, "are required"],
  ["a short nonce", { ...requested(current), nonce: new Uint8Array(3) }, "are required"],
])("rejects %s", async (_, request, reason) => {
  await expect(handler().handle(request, here)).rejects.toThrow(reason);
});

test("rejects the request when autolock is off", async () => {
  await expect(handler([]).handle(requested(current), here)).rejects.toThrow("incorrect unlock key for this swarm");
});

test("throttles a caller that sends a wrong key", async () => {
  const keys = handler([current, previous], 100);
  const wrong = expect(keys.handle(requested(foreign), here)).rejects.toThrow("incorrect unlock key for this swarm");
  await expect(keys.handle(requested(foreign), from("10.0.0.3:41001"))).rejects.toThrow("retry in a moment");
  await keys.handle(requested(current), from("10.0.0.4:41000"));
  await wrong;
  await keys.handle(requested(current), here);
});

test("fails to decrypt a ciphertext that was tampered with", () => {
  const bytes = Buffer.from(seal("secret", current, "a manager's disk"), "base64");
  for (const at of [0, 20, 30, bytes.length - 1]) {
    const changed = Buffer.from(bytes);
    changed[at] = (changed[at] ?? 0) ^ 1;
    expect(unseal(changed.toString("base64"), current, "a manager's disk")).toBeUndefined();
  }
  expect(unseal("", current, "a manager's disk")).toBeUndefined();
});
