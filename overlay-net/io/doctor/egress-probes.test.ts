import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { kernelHasIpv6 } from "../host/ipv6-forwarding.ts";
import { probeEgress } from "./egress-probes.ts";

vi.mock("node:dns/promises", () => ({
  lookup: async (_: string, family: number) => ({ address: family === 4 ? "127.0.0.1" : "::1" }),
}));

describe.runIf(kernelHasIpv6())("egress target that is reachable only over IPv6", () => {
  const server = createServer((socket) => socket.destroy());
  beforeAll(() => once(server.listen(0, "::1"), "listening"));
  afterAll(() => void server.close());

  test.each([
    ["registry.test", 6, "ipv6Egress"],
    ["::1", 6, "ipv6Egress"],
    ["::1", 4, "ipv6Egress"],
    ["registry.test", 4, "hostEgress"],
    ["127.0.0.1", 6, "hostEgress"],
  ] as const)(
    "classifies a failed egress probe by target and address family (target %s, IPv%i node: %s)",
    async (host, family, kind) => {
      const { port } = server.address() as AddressInfo; // A TCP server's address is always an AddressInfo.
      expect(await probeEgress([], { host, port }, "/no/namespace", family)).toEqual([
        { kind, subject: expect.stringContaining(`:${port}`), failure: expect.any(String) },
      ]);
    },
  );
});
