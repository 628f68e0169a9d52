import { describe, expect, test } from "vitest";
import { createJoinToken, getTokenRole, hashRoot, parseJoinToken } from "./join-token.ts";

const root = "-----BEGIN CERTIFICATE-----\nroot\n-----END CERTIFICATE-----\n";
const random = (byte: number): Uint8Array => new Uint8Array(16).fill(byte);

describe("join tokens", () => {
  test("creates tokens in Swarm's format that contain the root CA's digest", () => {
    const token = createJoinToken(root, random(7));
    expect(token).toMatch(/^SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}$/);
    expect(parseJoinToken(token).digest).toBe(hashRoot(root));
  });

  test("pads a token with zeros when the digest or secret is a small number", () => {
    expect(createJoinToken(root, random(0))).toMatch(/-0{25}$/);
    const small = `SWMTKN-1-${"1".padStart(50, "0")}-${"z".padStart(25, "0")}`;
    expect(parseJoinToken(small)).toEqual({ digest: "1".padStart(64, "0"), secret: "z".padStart(25, "0") });
  });

  test.each([
    "",
    "SWMTKN",
    "SWMTKN-2-1-a-b",
    createJoinToken(root, random(1)).slice(0, -1),
    `SWMTKN-1-${"A".repeat(50)}-x`,
  ])("rejects the invalid token %j", (text) => {
    expect(() => parseJoinToken(text)).toThrow("invalid join token");
  });

  test("derives the joining node's role from the token, and rejects tokens of another cluster", () => {
    const tokens = { worker: createJoinToken(root, random(1)), manager: createJoinToken(root, random(2)) };
    expect(getTokenRole(tokens.worker, tokens)).toBe("worker");
    expect(getTokenRole(`${tokens.manager}\n`, tokens)).toBe("manager");
    expect(() => getTokenRole(createJoinToken(root, random(3)), tokens)).toThrow("A valid join token is necessary");
  });
});
