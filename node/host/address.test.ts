import { execFileSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import { hasNetworkNamespaces } from "../../test/runner/host.ts";
import { type AddressRequest, chooseAddresses, withDefaultPort } from "./address.ts";

const defaults = { advertise: "", dataPath: "", listen: "0.0.0.0:2377" };
const choose = (request: Partial<AddressRequest>) =>
  chooseAddresses({ advertise: "", dataPath: "", listen: "0.0.0.0:2377", defaults, ...request });

describe("chooseAddresses", () => {
  test("prefers the addresses in the request to the daemon's flags", async () => {
    const own = { ...defaults, advertise: "10.0.0.9" };
    expect(await choose({ advertise: "10.0.0.1:4000", dataPath: "10.1.0.1", defaults: own })).toEqual({
      advertise: "10.0.0.1:4000",
      listen: "0.0.0.0:2377",
      dataPath: "10.1.0.1",
    });
  });

  test("falls back to the daemon's flags and its listen port", async () => {
    const own = { advertise: "10.0.0.9", dataPath: "", listen: "0.0.0.0:4000" };
    expect(await choose({ defaults: own })).toEqual({
      advertise: "10.0.0.9:4000",
      listen: "0.0.0.0:4000",
      dataPath: "10.0.0.9",
    });
  });

  test("defaults to the local address that is used to reach the manager", async () => {
    expect((await choose({ peer: "127.0.0.1:2377" })).advertise).toBe("127.0.0.1:2377");
  });

  test("resolves an interface name to its address", async () => {
    await expect(choose({ advertise: "no-such-link" })).rejects.toThrow('invalid advertise address "no-such-link"');
  });

  test.each([
    [{ advertise: "0.0.0.0" }, "non-zero"],
    [{ advertise: "10.0.0.1:0" }, "between 1 and 65535"],
    [{ advertise: "[::]:2377" }, "non-zero"],
    [{ advertise: "fe80::1" }, "it is not reachable from other nodes"],
    [{ advertise: "::ffff:10.0.0.1" }, "it is not reachable from other nodes"],
    [{ advertise: "fd00::1", dataPath: "10.0.0.1" }, "an IPv6 address with --data-path-addr"],
    [{ advertise: "10.0.0.1", listen: "[fd00::1]:2377" }, "an IPv4 address with --listen-addr"],
    [{ listen: "somewhere:1" }, "listen address"],
    [{ advertise: "10.0.0.1", dataPath: "x" }, "data path address"],
    [{ advertise: "10.0.0.1", dataPath: "0.0.0.0" }, "it is not reachable from other nodes"],
  ])("rejects the invalid address request %j", async (request, reason) => {
    await expect(choose(request)).rejects.toThrow(reason);
  });

  test("adds the default port to a manager address that has no port", () => {
    expect([withDefaultPort("10.0.0.1"), withDefaultPort("10.0.0.1:4000")]).toEqual(["10.0.0.1:2377", "10.0.0.1:4000"]);
    expect(["fd00::1", "[fd00::1]", "[fd00::1]:2377"].map(withDefaultPort)).toEqual(Array(3).fill("[fd00::1]:2377"));
  });
});

test.each(["FD00:0::11", "[fd00::11]", "[fd00::11]:2377"])(
  "listens on IPv6 when the node advertises %s",
  async (advertise) => {
    expect(await choose({ advertise })).toEqual({
      advertise: "[fd00::11]:2377",
      listen: "[::]:2377",
      dataPath: "fd00::11",
    });
  },
);

describe.runIf(hasNetworkNamespaces)("on a host with a stable and a temporary IPv6 address", () => {
  /** Runs each request in a new network namespace, and returns its data path address or error. */
  function chooseInNamespace(command: string, requests: readonly Partial<AddressRequest>[]): readonly string[] {
    const setup = `ip link add eth0 type veth peer name veth0
      cd /proc/sys/net/ipv6/conf/eth0; echo 0 >accept_dad; echo 2 >use_tempaddr
      ip link set veth0 up; ip link set eth0 up; ip address add fd00::7/64 dev eth0 nodad mngtmpaddr
      until ip route get fd00::1 | grep -q "src fd00::.*:" && ip link show eth0 | grep -q "state UP"; do :; done
      ${command}; exec "$@"`;
    const program = `import { chooseAddresses } from "${new URL("address.ts", import.meta.url)}";
      for (const request of ${JSON.stringify(requests.map((one) => ({ ...defaults, defaults, ...one })))})
        console.log(await chooseAddresses(request).then(({ dataPath }) => dataPath, String));`;
    const args = ["--net", "sh", "-ec", setup, "sh", process.execPath, "-e", program];
    return execFileSync("unshare", args, { encoding: "utf8", timeout: 30_000 }).trim().split("\n");
  }
  const requests = [
    {},
    { advertise: "eth0" },
    { peer: "[fd00::1]:2377" },
    { advertise: "eth0", peer: "[fd00::1]:2377" },
  ];

  test("chooses the stable IPv6 address", () => {
    expect(chooseInNamespace("true", [...requests, { peer: "192.0.2.1:2377" }])).toEqual([
      ...requests.map(() => "fd00::7"),
      expect.stringContaining("no route to 192.0.2.1:2377 over IPv4"),
    ]);
  });

  test("prefers an IPv4 address, unless the manager uses IPv6", () => {
    expect(chooseInNamespace("ip address add 192.0.2.7/24 dev eth0", requests)).toEqual([
      "192.0.2.7",
      "192.0.2.7",
      "fd00::7",
      "fd00::7",
    ]);
  });
});
