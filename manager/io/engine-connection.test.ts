import { once } from "node:events";
import { Agent, request } from "node:http";
import { expect, test } from "vitest";
import { EngineConnection } from "./engine-connection.ts";

test("raises no uncaught error if the request was aborted before it got its connection", async () => {
  const connection = new EngineConnection("w1", async (signal) => {
    if (!signal.aborted) await once(signal, "abort");
    throw signal.reason;
  });
  // `once` would add a listener for the error.
  const closed = new Promise((resolve) => connection.on("close", resolve));
  const agent = Object.assign(new Agent(), { createConnection: () => connection });
  const [error] = await once(request({ agent, path: "/", signal: AbortSignal.abort() }).end(), "error");
  await closed;
  expect(error.name).toBe("AbortError");
});
