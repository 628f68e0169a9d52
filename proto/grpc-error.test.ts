import * as grpc from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { SkeinError } from "../model/shared/error.ts";
import { fromServiceError, getRedirect, NotLeaderError, toServiceError } from "./grpc-error.ts";

test("returns the correct error to each call when several calls share one error object", () => {
  // When leadership is lost, all pending calls fail with the same error object.
  const failure = new SkeinError("OUTCOME_UNKNOWN", {});
  for (let caller = 0; caller < 3; caller += 1) {
    const serviceError = toServiceError(failure);
    expect(serviceError.code).toBe(grpc.status.UNAVAILABLE);
    expect(fromServiceError(serviceError)).toMatchObject({ code: "OUTCOME_UNKNOWN", message: failure.message });
  }
  expect(failure.code).toBe("OUTCOME_UNKNOWN");
});

test.each([
  new SkeinError("NOT_FOUND", { kind: "network", name: "a b" }),
  new SkeinError("EXISTS", { kind: "service", name: "web" }),
  new SkeinError("CONFLICT", { reason: "two\nlines (and $signs)" }),
  new SkeinError("NO_LEADER", {}),
])("rethrows the server's error on the client: $message", (failure) => {
  const { code, message } = failure;
  expect(fromServiceError(toServiceError(failure))).toMatchObject({ code, message });
});

test("preserves the message when another Skein version words the error differently", () => {
  const serviceError = Object.assign(toServiceError(new SkeinError("NOT_FOUND", { kind: "node", name: "a" })), {
    details: "gone",
  });
  expect(fromServiceError(serviceError)).toMatchObject({ code: "UNKNOWN", message: "gone" });
});

test('names the fix for an "unimplemented" status', () => {
  const details = "The server does not implement the method /skein.v1.Dispatcher/Attach";
  const serviceError = { code: grpc.status.UNIMPLEMENTED, details, metadata: new grpc.Metadata() };
  expect(fromServiceError(Object.assign(new Error(details), serviceError))).toMatchObject({
    code: "NOT_IMPLEMENTED",
    message: expect.stringContaining("upgrade them"),
  });
});

test("includes the leader's address in a not-leader error", () => {
  const serviceError = toServiceError(new NotLeaderError("192.0.2.1:2377"));
  expect(serviceError.code).toBe(grpc.status.FAILED_PRECONDITION);
  expect(getRedirect(serviceError)).toEqual({ leaderAddress: "192.0.2.1:2377" });
});

test("maps any other thrown value to an internal error", () => {
  expect(toServiceError(new TypeError("x is undefined"))).toMatchObject({
    code: grpc.status.INTERNAL,
    details: "x is undefined",
  });
  expect(toServiceError("a string")).toMatchObject({ code: grpc.status.INTERNAL, details: "a string" });
});
