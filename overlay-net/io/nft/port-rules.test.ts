import { execFileSync } from "node:child_process";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import type { PortItem, SelfItem } from "../../../model/task/assignment.ts";
import { hasNetworkNamespaces } from "../../../test/runner/host.ts";
import type { DesiredDataPlane, DesiredNetwork } from "../../desired-state.ts";
import { buildHostRules, buildNonIncrementalHostRules, diffPortRules, diffTaskSets } from "../../nft/host-rules.ts";
import { script } from "../../nft/script.ts";
import { NetworkStack } from "../kernel/network-stack.ts";

const name = `skein-port-rules-${process.pid}`;
const on = (line: string): string =>
  execFileSync("ip", ["netns", "exec", name, "sh", "-ec", line], { encoding: "utf8" });

// The rule builder reads no other fields, so a partial object is enough.
const self = { slice: 1, dataPathAddress: "10.99.0.1", meshPool: "10.200.0.0/16", dataPathPort: 4_789 } as SelfItem;
const buildRules = (ports: readonly PortItem[]) =>
  buildHostRules({ self, peers: [], networks: new Map(), ports, tasks: [] });

function port(publishedPort: number, tasks: readonly number[], overrides: Partial<PortItem> = {}): PortItem {
  const backends = tasks.map((task) => ({ taskId: asId<"task">(`t${task}`), address: `10.200.2.${task}`, port: 80 }));
  return { kind: "port", protocol: "tcp", publishedPort, serviceId: asId("s"), backends, ...overrides };
}

/** Lists the kernel's chains, sets and maps. The result does not depend on the order in which they were created. */
function listRuleset(): readonly string[] {
  const blocks = on("nft list table ip skein").match(/^\t\w.*?^\t}/gms) ?? [];
  return blocks.toSorted();
}

const restricted = { on: ["10.99.0.0/24"] };

test("generates no rule changes for unchanged ports", () => {
  expect(diffPortRules([port(80, [2, 3]), port(81, [])], [port(80, [2, 3])])).toBe("");
});

test("replaces the tables when a port's address restriction is removed", () => {
  expect(diffPortRules([port(80, [2], restricted)], [port(80, [2])])).toBeUndefined();
});

describe.runIf(hasNetworkNamespaces)("in the kernel", () => {
  const stack = new NetworkStack(`/run/netns/${name}`);
  beforeAll(() => {
    execFileSync("ip", ["netns", "add", name]);
    on("ip link add mesh0 type veth peer name other");
  });
  afterAll(async () => {
    await stack.close();
    execFileSync("ip", ["netns", "delete", name]);
  });

  test.each([
    ["add a first task", [port(80, []), port(81, [4])], [port(80, [2]), port(81, [4])]],
    ["remove a port", [port(80, [2]), port(81, [3, 4], restricted)], [port(80, [2])]],
    ["remove all tasks", [port(80, [2, 3])], [port(80, [])]],
    ["add tasks", [port(80, [2])], [port(80, [2, 3, 4])]],
    ["remove a task", [port(80, [2, 3, 4])], [port(80, [3, 4])]],
    ["enable sticky sessions", [port(80, [2, 3])], [port(80, [2, 3], { isSticky: true })]],
    ["add a second protocol", [port(80, [2])], [port(80, [2]), port(80, [3, 4], { protocol: "udp" })]],
    ["add an address-restricted port", [], [port(80, [2], restricted)]],
    ["change tasks and addresses", [port(80, [2], restricted)], [port(80, [3, 4], { on: ["10.98.0.1/32"] })]],
  ])("produces the same rules with incremental and full updates (%s)", async (_, before, next) => {
    await stack.nft(buildRules(next));
    const expected = listRuleset();
    await stack.nft(buildRules(before));
    expect(listRuleset()).not.toEqual(expected);
    await stack.nft(diffPortRules(before, next) ?? script`no change`);
    expect(listRuleset()).toEqual(expected);
  });

  test("ends a port's chain with a rule that needs no map, because an update can delete a map that is in use", async () => {
    await stack.nft(buildRules([port(80, [2, 3])]));
    expect(on("nft list chain ip skein port-tcp-80")).toMatch(/numgen .*\n.* dnat to 10\.200\.2\.2:80\n/);
  });

  test("changes only set elements when local tasks are replaced", async () => {
    const network: DesiredNetwork = {
      id: asId("blue"),
      name: "blue",
      vni: 4_097,
      mtu: 1_450,
      remotes: [],
      services: [],
    };
    const withTasks = (...hosts: readonly number[]): DesiredDataPlane => {
      const common = { id: asId<"task">("t"), networks: [network.id], confined: true, hasNameservers: false };
      const tasks = hosts.map((host) => ({ ...common, gatewayAddress: `10.200.1.${host}` }));
      return { self, peers: [], networks: new Map([[network.id, network]]), ports: [], tasks };
    };
    const [before, next] = [withTasks(2, 3), withTasks(3, 4, 5)];
    expect(buildNonIncrementalHostRules(before, [])).toBe(buildNonIncrementalHostRules(next, []));
    const listTokens = (): readonly string[] =>
      listRuleset()
        .join()
        .split(/[\s,]+/)
        .sort(); // The order of set elements is irrelevant.
    await stack.nft(buildHostRules(next));
    const expected = listTokens();
    await stack.nft(buildHostRules(before));
    await stack.nft(diffTaskSets(before, next));
    expect(listTokens()).toEqual(expected);
  });

  test.each([[[]], [[port(80, [2])]]])(
    "rejects an incremental change after the ruleset was flushed",
    async (before) => {
      on("nft flush ruleset");
      await expect(stack.nft(diffPortRules(before, [port(80, [2, 3])]) ?? script``)).rejects.toThrow("refused");
      expect(on("nft list tables")).toBe("");
    },
  );
});
