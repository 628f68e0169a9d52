import { expect, test } from "vitest";
import { run } from "../../deploy/tools/command.ts";
import { createProxy, createRoute, startTask } from "./test/harness.ts";

test("serves a client that has waited for Retry-After, also with a limit of one request", async () => {
  const { address, apply, get, options } = createProxy();
  const rateLimit = { requests: 1, periodMs: 2_000 };
  await apply([createRoute("a.test", [await startTask("a")], { options: { rateLimit } })]);
  expect((await get("http://a.test/")).status).toBe(200);
  // curl repeats a request that was rejected with status 429 after the time in Retry-After.
  const curl = ["curl", "--silent", "--noproxy", "*", "--retry", "1", "--write-out", "\\n%{http_code}"];
  const { stdout } = await run([...curl, "--header", "Host: a.test", `http://${address}:${options.httpPort}/`]);
  expect(stdout.split("\n").at(-1)).toBe("200");
}, 30_000);
