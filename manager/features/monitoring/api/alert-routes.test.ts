import { expect, test } from "vitest";
import { parseAlert } from "./alert-routes.ts";

const parse = (URL: string) =>
  parseAlert({ body: Buffer.from(JSON.stringify({ URL })), headers: { "content-type": "application/json" } });

test("rejects a URL that no web server would accept", () => {
  expect(parse(`https://example.com/${"a".repeat(2_000)}`).format).toBe("json");
  expect(() => parse(`https://example.com/${"a".repeat(8_000)}`)).toThrow("URL: a URL can have at most 8000");
});
