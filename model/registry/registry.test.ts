import { expect, test } from "vitest";
import { getTaggedName, parseRegistryReference } from "./reference.ts";
import { listRegistryOrigins, toRegistrySettings } from "./settings.ts";

test.each([
  ["nginx", { registry: "docker.io", path: "library/nginx", tag: "latest" }],
  ["index.docker.io/nginx:1", { registry: "docker.io", path: "library/nginx", tag: "1" }],
  ["team/app:1@sha256:ab", { registry: "docker.io", path: "team/app", tag: "1", digest: "sha256:ab" }],
  ["localhost:5000/app", { registry: "localhost:5000", path: "app", tag: "latest" }],
  ["[::1]:5000/a/b@sha256:ab", { registry: "[::1]:5000", path: "a/b", digest: "sha256:ab" }],
])("parses the image reference %s", (image, parts) => {
  expect(parseRegistryReference(image)).toEqual(parts);
});

test("adds the default tag to an image name and removes its digest", () => {
  expect(["host:5000/app", "app:1@sha256:ab"].map(getTaggedName)).toEqual(["host:5000/app:latest", "app:1"]);
});

const RegistryConfig = {
  InsecureRegistryCIDRs: ["127.0.0.0/8"],
  IndexConfigs: { "docker.io": { Secure: true }, "plain.example:5000": { Secure: false } },
};

test.each([
  ["docker.io", ["https://registry-1.docker.io"]],
  ["plain.example", ["https://plain.example"]],
  ["192.0.2.1:5000", ["https://192.0.2.1:5000"]],
  ["plain.example:5000", ["https://plain.example:5000", "http://plain.example:5000"]],
  ["localhost:5000", ["https://localhost:5000", "http://localhost:5000"]],
])("allows HTTP only for the engine's insecure registries (%s)", (registry, origins) => {
  expect(listRegistryOrigins(registry, toRegistrySettings({ RegistryConfig }), false)).toEqual(origins);
});

test("does not contact a registry directly if the engine uses a mirror or proxy", () => {
  const mirrored = toRegistrySettings({ RegistryConfig: { Mirrors: ["https://mirror.example"] } });
  expect(listRegistryOrigins("docker.io", mirrored, false)).toEqual([]);
  const proxied = toRegistrySettings({ RegistryConfig, HttpsProxy: "http://proxy.example" });
  expect(listRegistryOrigins("a.example", proxied, false)).toEqual([]);
  expect(listRegistryOrigins("a.example", proxied, true)).toEqual(["https://a.example"]);
});
