import * as grpc from "@grpc/grpc-js";
import { afterEach, expect, test, vi } from "vitest";
import { getRedirect, NotLeaderError } from "../../../proto/grpc-error.ts";
import { managers } from "../../../proto/rpc.ts";
import { callOnce, unary } from "./calls.ts";

afterEach(() => void vi.useRealTimers());

test("redirects the caller to the leader when a handler throws synchronously", async () => {
  const failing = unary(() => {
    throw new NotLeaderError("192.0.2.1:2377");
  });
  const { promise, resolve } = Promise.withResolvers<unknown>();
  // The cast is safe because only these fields are used.
  const call = { request: {}, on: () => undefined } as unknown as grpc.ServerUnaryCall<unknown, unknown>;
  failing(call, resolve);
  const error = await promise;
  expect(error).toMatchObject({ code: grpc.status.FAILED_PRECONDITION });
  expect(getRedirect(error)).toEqual({ leaderAddress: "192.0.2.1:2377" });
});

test.each([1, -1])("does not time out calls after the wall clock is changed by %i day", async (days) => {
  const server = new grpc.Server();
  server.addService({ ping: managers.ping }, { ping: unary(() => Promise.resolve({ nodeId: "n1" })) });
  const { promise: bound, resolve } = Promise.withResolvers<number>();
  server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (_, port) => resolve(port));
  const address = `127.0.0.1:${await bound}`;
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + days * 24 * 3_600_000 });
  const settings = { address, credentials: grpc.credentials.createInsecure(), signal: new AbortController().signal };
  try {
    expect(await callOnce(managers.ping, {}, settings)).toMatchObject({ nodeId: "n1" });
  } finally {
    server.forceShutdown();
  }
});
