import { afterAll, afterEach, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { DockerEngine } from "../docker/client.ts";
import { acceptedCases, type BoundCase, rejectedCases } from "../test/field-bounds.ts";
import { parseCase } from "../test/parsed-case.ts";

/*
 * Managers should reject a field value if and only if every Docker Engine rejects it. This test runs the cases against
 * the real engine at SKEIN_ENGINE_SOCKET. field-bounds.test.ts runs the same cases against the managers' parser.
 */

const engine = new DockerEngine(
  assertPresent(process.env["SKEIN_ENGINE_SOCKET"], "SKEIN_ENGINE_SOCKET: the socket of a Docker Engine to try on"),
);
const name = "skein-bounds";

afterEach(() => engine.remove(name));
afterAll(() => engine.close());

test.each(acceptedCases)("the engine accepts $what", async (field) => {
  // The engine validates a memory limit at creation. Debian 13's runc itself needs more than the smallest valid limit.
  const hasMemoryLimit = (parseCase(field).TaskTemplate.Resources?.Limits?.MemoryBytes ?? 0) > 0;
  await expect(hasMemoryLimit ? create(field) : run(field)).resolves.toBeUndefined();
});

// Debian's Docker Engine 28.5 panics on an empty group name, and closes the connection without a response.
const safeRejectedCases = rejectedCases.filter(({ container }) => container?.Groups?.includes("") !== true);

test.each(safeRejectedCases)("the engine rejects $what", async (field) => {
  const rejection = await run(field).then(
    () => "none",
    (error: unknown) => error,
  );
  expect(rejection).toSatisfy((error) => isEngineError(error, "refused"));
});

async function create(field: BoundCase): Promise<void> {
  const networking = { attachments: [], dns: [] };
  await engine.create({ name, labels: {}, spec: parseCase(field).TaskTemplate, networking, files: [] });
}

async function run(field: BoundCase): Promise<void> {
  await create(field);
  await engine.start(name);
}
