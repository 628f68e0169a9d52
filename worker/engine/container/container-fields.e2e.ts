import { request } from "node:http";
import { afterAll, afterEach, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { isEngineError } from "../../../base/docker/error.ts";
import { DockerEngine } from "../docker/client.ts";
import { type FieldCase, fieldCases, kernelCases, unstartedCases } from "../test/container-fields.ts";

/*
 * Tests every container spec field against the real Docker Engine at SKEIN_ENGINE_SOCKET. Each container is created
 * through DockerEngine and started. `inspect` must then show the requested values.
 */

const socketPath = assertPresent(
  process.env["SKEIN_ENGINE_SOCKET"],
  "SKEIN_ENGINE_SOCKET: the socket of a Docker Engine to try on",
);
const engine = new DockerEngine(socketPath);
const name = "skein-fields";
const owner = "skein.fields";

afterEach(() => engine.remove(name));
afterAll(async () => {
  await call("DELETE", `/volumes/${name}`);
  engine.close();
});

test.each(fieldCases)("$what", async (field) => {
  const inspected = await createAndInspect(field);
  expect(inspected).toMatchObject({ State: { Status: "running" } });
  const { HostConfig = {}, ...config } = field.shown ?? field.body;
  expect(inspected["Config"]).toMatchObject(config);
  expect(inspected["HostConfig"]).toMatchObject(HostConfig);
});

test.each(kernelCases)(
  "either applies a kernel-dependent setting or reports that it cannot be enforced ($what)",
  async (field) => {
    const outcome = await createAndInspect(field).then(
      (inspected) => inspected["HostConfig"],
      (error: unknown) => isEngineError(error, "refused") && String(error),
    );
    expect([
      expect.objectContaining(field.body.HostConfig),
      expect.stringMatching(/Resources\.(SwapBytes|MemorySwappiness) cannot be enforced/),
    ]).toContainEqual(outcome);
  },
);

test.each(unstartedCases)("$what", async (field) => {
  const id = await create(field);
  expect((await call("GET", `/containers/${id}/json`))["HostConfig"]).toMatchObject(field.body.HostConfig ?? {});
});

test("never silently ignores a field that needs a newer engine", async () => {
  const Healthcheck = { Test: ["CMD", "true"], StartPeriod: 1_000_000_000, StartInterval: 5_000_000 };
  const outcome = await createAndInspect({ what: "", container: { Healthcheck }, body: {} }).then(
    (inspected) => inspected["Config"],
    (error: unknown) => isEngineError(error, "refused") && String(error),
  );
  expect([
    expect.objectContaining({ Healthcheck: expect.objectContaining({ StartInterval: 5_000_000 }) }),
    expect.stringMatching(
      /Healthcheck\.StartInterval needs engine API 1\.44 .*; this node's engine supports 1\.4[123]$/,
    ),
  ]).toContainEqual(outcome);
});

/** Creates and starts the container for a test case, and returns its `inspect` output. */
async function createAndInspect(field: FieldCase): Promise<Readonly<Record<string, unknown>>> {
  const id = await create(field);
  await engine.start(id);
  return await call("GET", `/containers/${id}/json`);
}

function create({ container = {}, task = {} }: FieldCase): Promise<string> {
  return engine.create({
    name,
    labels: { [owner]: "" },
    spec: {
      ContainerSpec: { Image: "busybox:latest", Command: ["/bin/sleep", "60"], ...container },
      ForceUpdate: 0,
      Runtime: "container",
      ...task,
    },
    networking: { attachments: [], dns: [] },
    files: [],
  });
}

function call(method: string, path: string): Promise<Readonly<Record<string, unknown>>> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ socketPath, path, method, headers: { Host: "docker" } }, async (response) => {
      let text = "";
      for await (const chunk of response) text += String(chunk);
      resolve(text === "" ? {} : JSON.parse(text));
    });
    outgoing.on("error", reject);
    outgoing.end();
  });
}
