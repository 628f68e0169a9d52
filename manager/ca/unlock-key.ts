import { SkeinError } from "../../base/error.ts";

export const unlockKeyBytes = 32;

/** A key for managers that are locked after a restart, in Swarm's form. */
export function unlockKeyFrom(random: Uint8Array): string {
  return `SWMKEY-1-${Buffer.from(random).toString("base64").replace(/=+$/, "")}`;
}

/** The bytes of an unlock key. Throws BAD_REQUEST if the text is none, in Docker's words. */
export function parseUnlockKey(text: string): Uint8Array {
  const [, digits] = /^SWMKEY-1-([A-Za-z0-9+/]{43})$/.exec(text) ?? [];
  if (digits !== undefined) return Buffer.from(digits, "base64");
  throw new SkeinError("BAD_REQUEST", {
    reason: "invalid key string: an unlock key is SWMKEY-1- and 43 letters and digits after it",
  });
}
