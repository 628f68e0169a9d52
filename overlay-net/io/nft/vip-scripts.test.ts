import { execFileSync } from "node:child_process";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { buildVipRules, type VirtualService } from "../../nft/vip-rules.ts";
import { supportsVipTable } from "../../nft/vip-table.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { Sandboxes } from "./sandboxes.ts";

/*
 * Tests real nftables rules and connections in a network namespace. All backends are local addresses. A single server
 * reports which address the client connected to.
 */

const name = `skein-vip-${process.pid}`;
const sandbox = `/run/netns/${name}`;
const exec = (...argv: readonly string[]): string =>
  execFileSync("ip", ["netns", "exec", name, ...argv], { encoding: "utf8" });

let services: readonly VirtualService[] = [];
let sandboxes: Sandboxes;
beforeEach(async () => {
  execFileSync("ip", ["netns", "add", name]);
  const routes = "ip route add local 10.0.0.0/8 dev lo src 127.0.0.1; ip route add local fd00::/16 dev lo";
  exec("sh", "-ec", `ip link set lo up; ${routes}`);
  sandboxes = new Sandboxes({ getServices: () => services, log: () => undefined });
  await sandboxes.start();
});
afterEach(async () => {
  vi.restoreAllMocks();
  await sandboxes.stop();
  execFileSync("ip", ["netns", "del", name]);
});

const caller = `
  const server = net.createServer((socket) => socket.end(socket.localAddress.replace("::ffff:", ""))).listen(80);
  const call = (host) => new Promise((resolve) => net.connect(80, host).on("data", resolve).on("error", ({ code }) => resolve(code)));
  (async () => {
    for (const host of process.argv.slice(1)) {
      const seen = new Set();
      for (let count = 0; count < 80; count += 1) seen.add(String(await call(host)));
      console.log([...seen].sort().join(" "));
    }
    server.close();
  })();`;

/** Opens 80 connections to each virtual IP, and returns the backends that they reached. */
function call(...addresses: readonly string[]): readonly string[] {
  return exec(process.execPath, "-e", caller, ...addresses)
    .trim()
    .split("\n");
}

function service(address: string, ...backends: readonly string[]): VirtualService {
  return { address, backends: backends.map((backend) => ({ address: backend })) };
}

function apply(...next: readonly VirtualService[]): Promise<void> {
  services = next;
  return sandboxes.apply([sandbox]);
}

test("sends traffic to all current backends, and no others, after each incremental update", async () => {
  await apply(
    service("10.0.0.1", "10.1.0.1", "10.1.0.2"),
    service("10.0.0.2"),
    service("fd00::1", "fd00::a", "fd00::b"),
  );
  expect(call("10.0.0.1", "10.0.0.2", "fd00::1")).toEqual(["10.1.0.1 10.1.0.2", "ECONNREFUSED", "fd00::a fd00::b"]);
  const nft = vi.spyOn(NetworkStack.prototype, "nft");
  const three = ["10.1.0.2", "10.1.0.3", "10.1.0.4"];
  await apply(
    service("10.0.0.1", ...three),
    service("10.0.0.2", "10.2.0.1"),
    service("fd00::1", "fd00::b", "fd00::c", "fd00::d"),
  );
  expect(call("10.0.0.1", "10.0.0.2", "fd00::1")).toEqual([three.join(" "), "10.2.0.1", "fd00::b fd00::c fd00::d"]);
  await apply(service("10.0.0.1"), service("10.0.0.3", "10.3.0.1"), service("fd00::1", "fd00::d"));
  expect(call("10.0.0.1", "10.0.0.2", "10.0.0.3", "fd00::1")).toEqual([
    "ECONNREFUSED",
    "10.0.0.2",
    "10.3.0.1",
    "fd00::d",
  ]);
  // Check the call count to confirm that the incremental update succeeded. If it had failed, an extra call would have
  // rewritten the whole table.
  expect(nft).toHaveBeenCalledTimes(2);
  expect(exec("nft", "list", "ruleset").match(/chain random-\d+/g)).toEqual(["chain random-1", "chain random-1"]);
});

test("refuses only the repeated SYN of a direct connection to an unresponsive task", async () => {
  const [balanced, rejected] = [service("10.0.0.1", "10.1.0.1"), service("10.1.0.1")];
  const unresponsive: VirtualService = { ...rejected, isUnresponsive: true };
  const callWithOneLostSyn = (address: string): readonly string[] => {
    const chain = "chain c { type filter hook input priority 0; tcp flags == syn numgen inc mod 1000 0 drop; }";
    exec("nft", `table ip fault; delete table ip fault; table ip fault { ${chain}; }`);
    return call(address);
  };
  exec("nft", buildVipRules([balanced, unresponsive]));
  expect(callWithOneLostSyn("10.1.0.1")).toEqual(["10.1.0.1 ECONNREFUSED"]);
  await apply(balanced, rejected);
  expect(call("10.1.0.1")).toEqual(["ECONNREFUSED"]);
  await apply(balanced, unresponsive);
  expect(["10.0.0.1", "10.1.0.1"].flatMap(callWithOneLostSyn)).toEqual(["10.1.0.1", "10.1.0.1 ECONNREFUSED"]);
  await apply(balanced);
  expect(callWithOneLostSyn("10.1.0.1")).toEqual(["10.1.0.1"]);
});

test("keeps sticky clients on the same backends after an upgrade", async () => {
  const sticky = Array.from({ length: 4 }, (_, at): VirtualService => {
    const backends = Array.from({ length: 9 }, (_, task) => `10.${at + 1}.0.${task + 1}`);
    return { ...service(`10.0.0.${at + 1}`, ...backends), isSticky: true };
  });
  const addresses = sticky.map(({ address }) => address);
  exec("nft", buildVipRules(sticky));
  const before = call(...addresses);
  await apply(...sticky);
  expect(exec("nft", "list", "ruleset")).not.toContain("chain to-");
  expect(call(...addresses)).toEqual(before);
  await apply(
    ...sticky.map((entry) => ({ ...entry, backends: entry.backends.filter(({ address }) => address !== before[0]) })),
  );
  const after = call(...addresses);
  expect(after).toEqual([expect.stringMatching(/^10\.1\.0\.\d$/), ...before.slice(1)]);
  expect(after[0]).not.toBe(before[0]);
});

test("writes the whole table again when the container has flushed its rules", async () => {
  await apply(service("10.0.0.1", "10.1.0.1"), service("10.0.0.2", "10.2.0.1"));
  exec("nft", "flush", "ruleset");
  await apply(service("10.0.0.1", "10.1.0.2"), service("10.0.0.2", "10.2.0.1"));
  expect(call("10.0.0.1", "10.0.0.2")).toEqual(["10.1.0.2", "10.2.0.1"]);
});

test.each([
  [2, 2],
  [300, 2],
  [2, 200],
])("replaces a backend by changing only two map elements (%d services with %d tasks each)", async (count, tasks) => {
  const address = (at: number, task: number): string => `10.${1 + (at >> 8)}.${at & 255}.${task}`;
  const create = (at: number, first: number): VirtualService =>
    service(address(at, 0), ...Array.from({ length: tasks }, (_, task) => address(at, first + task)));
  const otherServices = Array.from({ length: count - 1 }, (_, at) => create(at + 1, 1));
  await apply(create(0, 1), ...otherServices);
  const nft = vi.spyOn(NetworkStack.prototype, "nft");
  await apply(create(0, 2), ...otherServices);
  await apply(create(0, 2), ...otherServices);
  const key = "10.1.0.0 . 0";
  expect(nft.mock.calls).toEqual([
    [`delete element ip skein backends { ${key} }\nadd element ip skein backends { ${key} : 10.1.0.${tasks + 1} }`],
  ]);
});

test.each([
  ["nftables v1.0.2 (Lester Gooch)", false],
  ["nftables v1.0.6 (Lester Gooch #5)", true],
  ["nftables v1.1.3 (Commodore Bullmoose #4)", true],
  ["", false],
])("chooses the table layout based on the `nft` version (%j)", (version, expected) => {
  expect(supportsVipTable(version)).toBe(expected);
});
