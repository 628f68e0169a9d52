import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, test } from "vitest";
import { encodeAuth, TestRegistry } from "../../test/cluster/harness/registry.ts";
import { RegistryClient } from "./registry-client.ts";

const { signal } = new AbortController();
let registry: TestRegistry;

beforeEach(async () => {
  registry = await new TestRegistry().listen();
  registry.login = "joe:opal";
});
afterEach(() => registry.close());

function connect(password = "opal", schemes = ["http"]): RegistryClient {
  const origins = schemes.map((scheme) => `${scheme}://${registry.host}`);
  return new RegistryClient({ origins, path: "team/app", auth: encodeAuth("joe", password) });
}

test("resolves a tag with one HEAD request", async () => {
  const { digest } = registry.push(["a"]);
  expect(await connect().resolveTag("latest", signal)).toBe(digest);
  expect(registry.manifestRequests).toEqual(["HEAD latest"]);
});

test("falls back to HTTP only if an HTTP origin is configured", async () => {
  const { digest } = registry.push(["a"]);
  await expect(connect("opal", ["https"]).resolveTag("latest", signal)).rejects.toThrow("failed to reach");
  expect(await connect("opal", ["https", "http"]).resolveTag("latest", signal)).toBe(digest);
});

test("does not send the registry token when following a redirect to another server", async () => {
  const { digest } = registry.add(Buffer.from("layer"));
  expect(await text(await connect().openBlob(digest, signal))).toBe("layer");
  expect(registry.leakedHeaders).toEqual([]);
});

test("requests a new token when the current token has expired", async () => {
  const { digest } = registry.push(["a"]);
  const client = connect();
  await client.resolveTag("latest", signal);
  registry.token = "second";
  expect(await client.getManifest(digest, signal)).toEqual(registry.contents.get(digest));
});

test("reports the status of a rejected request", async () => {
  await expect(connect("wrong").resolveTag("latest", signal)).rejects.toThrow("status 401 (unauthorized)");
  registry.failure = 429;
  await expect(connect().resolveTag("latest", signal)).rejects.toMatchObject({ status: 429 });
});

test("rejects a manifest that is larger than 4 MiB", async () => {
  const { digest } = registry.add(Buffer.alloc(4 * 1024 * 1024 + 1));
  await expect(connect().getManifest(digest, signal)).rejects.toThrow("larger than 4 MiB");
});
