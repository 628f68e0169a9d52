import { expect, test } from "vitest";
import { type ErrorCode, errorDefinitions, invalid, SkeinError } from "./error.ts";

test("fills in every placeholder in the message", () => {
  expect(new SkeinError("NOT_FOUND", { kind: "service", name: "web" }).message).toBe("service web not found");
});

test("adds SwarmKit's RPC prefix to an error only if Docker clients expect the prefix", () => {
  expect(invalid("name must be provided").clientText).toBe(
    "rpc error: code = InvalidArgument desc = name must be provided",
  );
  expect(new SkeinError("NOT_FOUND", { kind: "node", name: "x" }).clientText).toBe("node x not found");
  expect(new SkeinError("OUT_OF_SEQUENCE", {}).clientText).toBe(
    "rpc error: code = Unknown desc = update out of sequence",
  );
});

test.each(Object.keys(errorDefinitions) as ErrorCode[])(
  "maps the error code %s to matching HTTP and gRPC statuses",
  (code) => {
    const { http, grpc } = errorDefinitions[code];
    const allowedStatuses: Record<string, readonly number[]> = {
      InvalidArgument: [400],
      FailedPrecondition: [400, 503],
      Unauthenticated: [401],
      PermissionDenied: [403],
      NotFound: [404],
      AlreadyExists: [409],
      Unknown: [500],
      Internal: [500],
      Unimplemented: [501],
      Unavailable: [503],
      ResourceExhausted: [503],
    };
    expect(allowedStatuses[grpc]).toContain(http);
  },
);
