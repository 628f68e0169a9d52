import { afterEach, beforeEach, expect, test } from "vitest";
import { skein } from "../../test/session.ts";
import { type Stub, startStub } from "../../test/stub.ts";

let stub: Stub;
beforeEach(async () => {
  stub = await startStub();
});
afterEach(() => stub.stop());

test("sends --until as Unix time", async () => {
  await skein(["service", "create", "--detach", "--name", "web", "nginx"], { host: stub.host });
  await skein(["service", "logs", "--until", "2026-01-02T03:04:05Z", "web"], { host: stub.host });
  expect(stub.requests.find(({ call }) => call.includes("/logs"))?.call).toContain("until=1767323045");
});

test("reports an error that names --until when its value is not a valid time", async () => {
  await skein(["service", "create", "--detach", "--name", "web", "nginx"], { host: stub.host });
  const outcome = await skein(["service", "logs", "--until", "2026-13-45", "web"], { host: stub.host });
  expect(outcome).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('invalid value for "until"') });
});
