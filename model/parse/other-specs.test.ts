import { describe, expect, test } from "vitest";
import { SkeinError } from "../shared/error.ts";
import { parseNetworkSpec, validateNetworkSpec } from "./network-spec.ts";
import { parseNodeSpec } from "./node-spec.ts";
import { parseSecretOrConfigSpec, validateSecretOrConfigSpec } from "./secret-spec.ts";
import { defaultSwarmSpec, parseSwarmSpec, validateSwarmSpec } from "./swarm-spec.ts";

function captureError(run: () => unknown): { readonly http: number; readonly text: string } | undefined {
  try {
    run();
    return undefined;
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return { http: error.http, text: error.clientText };
  }
}

describe("networks", () => {
  const validate = (json: unknown) => captureError(() => validateNetworkSpec(parseNetworkSpec(json)));

  test("parses the request sent by `docker network create -d overlay`", () => {
    const sent = {
      Driver: "overlay",
      Scope: "",
      IPAM: { Driver: "default", Options: {}, Config: [] },
      ConfigFrom: null,
      Options: {},
      Labels: {},
      Name: "net",
    };
    expect(validate(sent)).toBeUndefined();
    expect(
      validate({ ...sent, Options: { "com.docker.network.driver.mtu": "0", encrypted: "false" } }),
    ).toBeUndefined();
    expect(parseNetworkSpec(sent)).toEqual({
      Name: "net",
      Labels: {},
      Driver: "overlay",
      EnableIPv4: true,
      EnableIPv6: false,
      Internal: false,
      Attachable: false,
      Ingress: false,
      Options: {},
      IPAM: { Driver: "default", Config: [] },
    });
  });

  test.each([
    [{ Name: "" }, 400, "desc = meta: name must be provided"],
    [{ Name: "host" }, 403, "host is a pre-defined network and cannot be created"],
    [{ Labels: { "com.docker.swarm.predefined": "true" } }, 403, "cannot be applied by users"],
    [{ Ingress: true, Attachable: true }, 400, "ingress network cannot be attachable"],
    [{ Ingress: true, Driver: "bridge" }, 501, "only overlay driver"],
    [
      { Driver: "weave" },
      501,
      "swarm networks do not support the driver weave; use one of overlay, bridge, ipvlan, macvlan",
    ],
    [{ Driver: "macvlan", Options: { encrypted: "" } }, 400, "Options.encrypted applies only to overlay networks"],
    [{ Driver: "macvlan", EnableIPv6: true }, 400, "--config-only"],
    [{ Driver: "ipvlan", ConfigFrom: { Network: "c" }, Options: { parent: "eth0" } }, 400, "come from network c"],
    [{ Options: { "com.docker.network.driver.mtu": "65536" } }, 400, "must be a number from 100 to 65535"],
    [{ Options: { "skein.slice": "1" } }, 400, "Options.skein.slice is reserved"],
    [{ EnableIPv4: false }, 400, "IPv4 cannot be disabled in a Swarm scoped network"],
    [{ IPAM: { Config: [{ Subnet: "10.0.0.0" }] } }, 400, "invalid CIDR address: 10.0.0.0"],
    [{ IPAM: { Config: [{ Subnet: "10.0.0.0/33" }] } }, 400, "invalid CIDR address"],
    [{ IPAM: { Config: [{ Subnet: "10.0.0.0/24", Gateway: "10.0.0" }] } }, 400, "invalid address: 10.0.0"],
    [{ IPAM: { Config: [{ Subnet: "10.0.0.0/24", IPRange: "10.0.0.0" }] } }, 400, "IPRange"],
    [{ IPAM: { Config: [{ Subnet: "10.0.0.0/24", AuxiliaryAddresses: { a: "x" } }] } }, 400, "AuxiliaryAddresses.a"],
    [{ IPAM: { Config: [{ Subnet: "10.0.0.0/24", AuxiliaryAddresses: { a: "10.0.0.01" } }] } }, 400, "invalid address"],
    [{ IPAM: { Config: [{ Subnet: "10.0.0.0/08" }] } }, 400, "invalid CIDR address"],
    [{ IPAM: { Config: Array(17).fill({ Subnet: "10.0.0.0/24" }) } }, 400, "at most 16 subnets"],
    [{ IPAM: { Config: [{ Gateway: "10.0.0.1" }] } }, 400, "Subnet must be provided"],
    [{ IPAM: { Driver: "weave" } }, 501, "IPAM.Driver"],
    [{ ConfigFrom: { Network: "x" } }, 400, "ConfigFrom"],
  ])("rejects the invalid network settings %j", (overrides, http, text) => {
    const found = validate({ Name: "net", ...overrides });
    expect(found?.http).toBe(http);
    expect(found?.text).toContain(text);
  });
});

describe("nodes", () => {
  test("accepts the label for an immediate drain", () => {
    const Labels = { "skein.drain": "now" };
    expect(parseNodeSpec({ Role: "worker", Availability: "drain", Labels })).toMatchObject({ Labels });
  });

  test("parses role and availability case-insensitively", () => {
    expect(parseNodeSpec({ role: "Manager", availability: "DRAIN", labels: null })).toEqual({
      Labels: {},
      Role: "manager",
      Availability: "drain",
    });
  });

  test.each([
    [{ Availability: "active" }, 'invalid Role: ""'],
    [{ Role: "worker", Availability: "gone" }, 'invalid Availability: "gone"'],
    [
      { Role: "worker", Availability: "drain", Labels: { "skein.drain": "soon" } },
      'rpc error: code = InvalidArgument desc = label skein.drain: "soon" is not "now", which is the only value',
    ],
  ])("rejects the invalid node spec %j", (json, text) => {
    expect(captureError(() => parseNodeSpec(json))).toEqual({ http: 400, text });
  });
});

describe("secrets and configs", () => {
  const validate = (json: unknown) =>
    captureError(() => validateSecretOrConfigSpec("secret", parseSecretOrConfigSpec(json)));
  const bytes = (count: number) => Buffer.alloc(count, "x").toString("base64");

  test.each(["a", "a.b-c_d", "A".repeat(64)])("accepts the name %s", (Name) => {
    expect(validate({ Name, Data: "eA==" })).toBeUndefined();
  });

  test("requires a name", () => {
    expect(validate({ Data: "eA==" })?.text).toBe("rpc error: code = InvalidArgument desc = name must be provided");
  });

  test.each(["-a", "a-", "a b", "a".repeat(65)])('rejects the name "%s"', (Name) => {
    expect(validate({ Name, Data: "eA==" })?.text).toContain("invalid name, only 64 [a-zA-Z0-9-_.] characters allowed");
  });

  test("enforces the size limit to the exact byte", () => {
    expect(validate({ Name: "a", Data: bytes(511_999) })).toBeUndefined();
    const text = "secret data must be larger than 0 and less than 512000 bytes";
    expect(validate({ Name: "a", Data: bytes(512_000) })?.text).toContain(text);
    expect(validate({ Name: "a" })?.text).toContain(text);
    expect(
      captureError(() => validateSecretOrConfigSpec("config", { Name: "a", Labels: {}, Data: bytes(512_000) })),
    ).toBeUndefined();
  });

  test("rejects data that is not base64", () => {
    expect(validate({ Name: "a", Data: "%%" })).toEqual({
      http: 400,
      text: "invalid JSON: Data must be standard base64",
    });
  });

  test.each([
    [{ Driver: { Name: "vault" } }, 501, "Driver"],
    [{ Templating: { Name: "jinja" } }, 400, 'Templating.Name: "jinja" is not "golang"'],
    [{ Templating: { Name: "golang", Options: { a: "b" } } }, 400, "Templating.Options"],
  ])("rejects an unsupported setting instead of silently ignoring it: %j", (overrides, http, text) => {
    const found = validate({ Name: "a", Data: "eA==", ...overrides });
    expect(found?.http).toBe(http);
    expect(found?.text).toContain(text);
  });

  test("preserves the templating driver", () => {
    const spec = { Name: "a", Labels: {}, Data: "eA==", Templating: { Name: "golang" } };
    expect(parseSecretOrConfigSpec(spec)).toEqual(spec);
  });
});

describe("swarm spec", () => {
  test("replaces the zero values that `docker swarm init` sends with defaults", () => {
    const sent = {
      Labels: null,
      Orchestration: {},
      Raft: { ElectionTick: 0, HeartbeatTick: 0 },
      Dispatcher: {},
      CAConfig: {},
      TaskDefaults: {},
      EncryptionConfig: { AutoLockManagers: false },
    };
    expect(parseSwarmSpec(sent)).toEqual(defaultSwarmSpec);
    expect(captureError(() => validateSwarmSpec(parseSwarmSpec(sent), undefined))).toBeUndefined();
  });

  test("accepts any initial value for the CA rotation counter", () => {
    expect(() => validateSwarmSpec(parseSwarmSpec({ CAConfig: { ForceRotate: 6 } }), undefined)).not.toThrow();
  });

  test("accepts custom Raft log retention settings", () => {
    const Raft = { SnapshotInterval: 1_000, KeepOldSnapshots: 2, LogEntriesForSlowFollowers: 100 };
    const spec = parseSwarmSpec({ Raft });
    expect(spec.Raft).toEqual({ ...defaultSwarmSpec.Raft, ...Raft });
    for (const before of [undefined, defaultSwarmSpec]) expect(() => validateSwarmSpec(spec, before)).not.toThrow();
  });

  test.each([
    [{ Name: "other" }, 400, "modification of cluster name is not allowed"],
    [{ CAConfig: { NodeCertExpiry: 1 } }, 400, "minimum certificate expiry time is: 1h0m0s"],
    [{ Dispatcher: { HeartbeatPeriod: -1 } }, 400, "heartbeat time period cannot be a negative duration"],
    [{ Dispatcher: { HeartbeatPeriod: 5 } }, 400, "HeartbeatPeriod: 5 ns is not between 100ms and 1h"],
    [{ Dispatcher: { HeartbeatPeriod: 3_600_000_000_001 } }, 400, "is not between 100ms and 1h"],
    [{ CAConfig: { ExternalCAs: [{ URL: "x" }] } }, 400, 'ExternalCAs[0].URL: "x" is not a valid URL'],
    [{ CAConfig: { ExternalCAs: [{ Protocol: "acme" }] } }, 400, '"acme" is not one of cfssl'],
    [{ CAConfig: { SigningCAKey: "x" } }, 400, "SigningCAKey: the matching certificate is missing"],
    [{ Raft: { ElectionTick: 3 } }, 501, "Raft.ElectionTick: the election timing cannot be changed"],
    [{ Raft: { HeartbeatTick: 2 } }, 501, "Raft.HeartbeatTick"],
  ])("rejects the invalid swarm settings %j", (json, http, text) => {
    const found = captureError(() => validateSwarmSpec(parseSwarmSpec(json), defaultSwarmSpec));
    expect(found?.http).toBe(http);
    expect(found?.text).toContain(text);
  });
});

test.each(["image-cache", "log-archive-size", "encryption-port"])("rejects an invalid swarm label skein.%s", (name) => {
  const spec = parseSwarmSpec({ Labels: { [`skein.${name}`]: "no" } });
  expect(() => validateSwarmSpec(spec, defaultSwarmSpec)).toThrow(`label skein.${name}: "no" is not`);
  expect(() => validateSwarmSpec(spec, spec)).not.toThrow();
});
