import fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { NodeDescription } from "../node/node.ts";
import { SkeinError } from "../shared/error.ts";
import { limits } from "../shared/limit.ts";
import { parseDataPathAddress, parseDescription, parseReport } from "./node-message.ts";

const bytes = (value) => Buffer.from(JSON.stringify(value));

/** A valid description, as sent by a worker. */
const validDescription: NodeDescription = {
  hostname: "w9",
  architecture: "x86_64",
  os: "linux",
  nanoCpus: 2_000_000_000,
  memoryBytes: 24_000_000_000,
  genericResources: [
    { NamedResourceSpec: { Kind: "GPU", Value: "GPU-1" } },
    { DiscreteResourceSpec: { Kind: "SSD", Value: 3 } },
  ],
  engineVersion: "20.10.24+dfsg1",
  engineLabels: { storage: "ssd", empty: "" },
  plugins: [{ type: "Volume", name: "local" }],
  listening: [22, 2377],
  networks: ["10.99.0.0/24"],
  tls: { trustRoot: "-----BEGIN CERTIFICATE-----\nMII\n", issuerSubject: "MBMx", issuerPublicKey: "MFkw" },
};

describe("node description", () => {
  test("returns a valid node description unchanged", () => {
    expect(parseDescription(bytes(validDescription))).toEqual(validDescription);
  });

  test.each([
    ["genericResources", 5, "genericResources must be a list of objects"],
    ["genericResources", [{}], "genericResources[0] must be a resource with a kind"],
    [
      "genericResources",
      [{ DiscreteResourceSpec: { Kind: "SSD", Value: -1 } }],
      "genericResources[0] must be a resource",
    ],
    ["hostname", 5, "hostname must be a string"],
    ["nanoCpus", "2", "nanoCpus must be a whole number"],
    ["memoryBytes", -1, "memoryBytes must be a whole number, 0 or more"],
    ["networks", ["x"], 'networks[0] must be a subnet such as 10.0.5.0/24, not "x"'],
    ["networks", ["10.0.5.0/24\nadd rule"], "networks[0] must be a subnet"],
    ["listening", 7, "listening must be a list of whole numbers"],
    ["listening", [0], "listening[0] must be a port from 1 to 65535"],
    ["engineLabels", { a: 1 }, "engineLabels.a must be a string"],
    ["plugins", [5], "plugins[0] must be an object"],
    ["tls", "x", "tls must be an object"],
  ])("rejects an invalid field and reports why (field %s, value %j)", (field, value, reason) => {
    expect(() => parseDescription(bytes({ ...validDescription, [field]: value }))).toThrow(reason);
  });

  test("replaces control characters so that they never appear in node listings", () => {
    const { hostname, engineLabels } = parseDescription(
      bytes({ ...validDescription, hostname: "w9\u001b[2J", engineLabels: { a: "b\u009b" } }),
    );
    expect([hostname, engineLabels]).toEqual(["w9\uFFFD[2J", { a: "b\uFFFD" }]);
  });

  test("rejects a description that exceeds the size limit", () => {
    const engineLabels = { a: "b".repeat(limits.descriptionBytesMax) };
    expect(() => parseDescription(bytes({ ...validDescription, engineLabels }))).toThrow("a node's description has");
  });

  test("rejects arbitrary input with a validation error instead of crashing", () => {
    const arbitraryInput = fc.oneof(
      fc.uint8Array({ maxLength: 50 }),
      fc.json().map((text) => Buffer.from(text)),
      fc
        .tuple(fc.constantFrom(...Object.keys(validDescription)), fc.jsonValue())
        .map(([field, value]) => bytes({ ...validDescription, [field]: value })),
    );
    fc.assert(fc.property(arbitraryInput, (message) => isParsedOrRejected(() => parseDescription(message))));
    fc.assert(fc.property(arbitraryInput, (message) => isParsedOrRejected(() => parseReport(message))));
  });
});

describe("task report", () => {
  const report = {
    taskId: "t1",
    state: "running",
    timestamp: 1,
    message: "started",
    containerId: "c1",
    pid: 7,
    exitCode: 0,
    hostPorts: [{ Protocol: "tcp", TargetPort: 80, PublishedPort: 8080, PublishMode: "host" }],
  };

  test("returns a valid task report unchanged", () => {
    expect(parseReport(bytes(report))).toEqual(report);
  });

  test("truncates an engine error to a single line of bounded length", () => {
    const { error = "" } = parseReport(bytes({ ...report, error: `no\nway ${"x".repeat(1_000_000)}` }));
    expect(error).toMatch(/^no way x+…$/);
    expect(error).toHaveLength(limits.reportedTextMax);
  });

  test.each([
    [{ state: "constructor" }, "invalid state"],
    [{ taskId: 5 }, "taskId must be a string"],
    [{ exitCode: "0" }, "exitCode must be a whole number"],
    [{ hostPorts: 5 }, "hostPorts must be a list of objects"],
  ])("rejects an invalid report and explains why: %j", (field, reason) => {
    expect(() => parseReport(bytes({ ...report, ...field }))).toThrow(reason);
  });
});

test("accepts an IPv4 address or an empty string as the data path address", () => {
  expect(["", "192.0.2.7"].map(parseDataPathAddress)).toEqual(["", "192.0.2.7"]);
  for (const address of [
    "10.0.0.1\nadd rule ip skein",
    " 10.0.0.1",
    "10.0.0.1/24",
    "010.0.0.1",
    "w1",
    "::1",
    "0.0.0.0",
    "239.0.0.1",
  ]) {
    expect(() => parseDataPathAddress(address)).toThrow("must be an IPv4 address such as 192.0.2.7");
  }
});

function isParsedOrRejected(read) {
  try {
    read();
    return true;
  } catch (error) {
    return error instanceof SkeinError && error.code === "BAD_REQUEST";
  }
}
