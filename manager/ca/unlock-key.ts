import { SkeinError } from "../../model/shared/error.ts";

export const unlockKeyBytes = 32;

/** Formats random bytes as an unlock key in Swarm's format. */
export function formatUnlockKey(random: Uint8Array): string {
  return `SWMKEY-1-${Buffer.from(random).toString("base64").replace(/=+$/, "")}`;
}

/** Decodes an unlock key. Throws BAD_REQUEST with Docker's error prefix if it is malformed. */
export function parseUnlockKey(text: string): Uint8Array {
  const [, digits] = /^SWMKEY-1-([A-Za-z0-9+/]{43})$/.exec(text) ?? [];
  if (digits !== undefined) return Buffer.from(digits, "base64");
  throw new SkeinError("BAD_REQUEST", {
    reason: "invalid key string: an unlock key is SWMKEY-1- followed by 43 characters",
  });
}
