import { expect, test } from "vitest";
import { getErrorMessage } from "./error.ts";

test("lists the causes of an AggregateError that has no message of its own", () => {
  const causes = [new Error("IPv6 failed"), new Error("IPv4 failed")];
  expect(getErrorMessage(new AggregateError(causes))).toBe("IPv6 failed; IPv4 failed");
  expect(getErrorMessage(new AggregateError(causes, "summary"))).toBe("summary");
});
