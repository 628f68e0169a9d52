import { expect, test } from "vitest";
import { rejectUnsupportedFields, translateForOlderEngine, withLegacyMacAddress } from "./older-engine.ts";

test.each([
  ["/containers/a/stop?signal=INT", 42],
  ["/containers/a/restart?t=1&signal=INT", 42],
  ["/images/example.com/b/push?platform={}", 46],
  ["/images/get?names=a&platform={}", 48],
  ["/images/load?platform={}", 48],
  ["/images/a/history?platform={}", 48],
  ["/images/a/b/json?platform={}", 49],
  ["/images/a?platforms={}", 50],
  ["/build/prune?min-free-space=1", 48],
])("rejects a request parameter that an old engine would ignore (%s requires API 1.%i)", (url, minor) => {
  expect(translateForOlderEngine(url, minor)).toBe(url);
  expect(() => translateForOlderEngine(url, minor - 1)).toThrow(`needs engine API 1.${minor} (Docker Engine `);
});

test.each([
  "/containers/a/stop?t=1",
  "/containers/json?all=1",
  "/containers/a/kill?signal=INT",
  "/images/create?fromImage=a&platform=linux/arm64",
  "/images/json",
])("passes %s unchanged to an old engine", (url) => {
  expect(translateForOlderEngine(url, 41)).toBe(url);
});

test("renames `reserved-space` to `keep-storage` for an old engine", () => {
  const url = "/build/prune?all=1&reserved-space=10";
  expect(translateForOlderEngine(url, 47)).toBe("/build/prune?all=1&keep-storage=10");
  expect(translateForOlderEngine(url, 48)).toBe(url);
});

const mount = (more: object) => ({ HostConfig: { Mounts: [{ Type: "volume", Target: "/a", ...more }] } });
const onNetworks = (...settings: readonly object[]) => ({
  NetworkingConfig: { EndpointsConfig: Object.fromEntries(settings.map((setting, index) => [`n${index}`, setting])) },
});

test.each<[string, number, Record<string, unknown>]>([
  ["Healthcheck.StartInterval", 44, { Healthcheck: { StartInterval: 5 } }],
  ["Mounts.VolumeOptions.Subpath", 45, mount({ VolumeOptions: { Subpath: "b" } })],
  ["Mounts.TmpfsOptions.Options", 46, mount({ TmpfsOptions: { Options: [["noexec"]] } })],
  ["HostConfig.Annotations", 43, { HostConfig: { Annotations: { a: "b" } } }],
  ["EndpointsConfig.GwPriority", 48, onNetworks({ GwPriority: 1 })],
  ["a MAC address on a network other than the first", 44, onNetworks({}, { MacAddress: "02:00:00:00:00:01" })],
])("rejects a container setting that an old engine does not support (%s requires API 1.%i)", (field, minor, body) => {
  expect(() => rejectUnsupportedFields(body, minor)).not.toThrow();
  expect(() => rejectUnsupportedFields(body, minor - 1)).toThrow(
    `${field} needs engine API 1.${minor} (Docker Engine `,
  );
});

test("accepts common container settings for an old engine", () => {
  const HostConfig = { NetworkMode: "default", Annotations: {}, Mounts: null, PortBindings: {} };
  expect(() => rejectUnsupportedFields({ Image: "a", HostConfig, Healthcheck: { Test: [] } }, 41)).not.toThrow();
});

test("sets the MAC address in the field that the engine's version supports", () => {
  const MacAddress = "02:00:00:00:00:01";
  expect(withLegacyMacAddress(onNetworks({ MacAddress }), 43)).toMatchObject({ MacAddress });
  expect(withLegacyMacAddress(onNetworks({ MacAddress }), 44)).toEqual(onNetworks({ MacAddress }));
});
