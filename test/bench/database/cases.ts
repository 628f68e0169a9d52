import { setTimeout } from "node:timers/promises";
import { until } from "../../../deploy/tools/until.ts";
import { type Shop, servers } from "../../e2e/databases/patroni/shop.ts";
import type { DiskLab } from "./disk-lab.ts";
import { rebootMachines } from "./machine-reboot.ts";
import { partialFaults } from "./partial-faults.ts";

export type DiskShop = Shop<DiskLab>;

export interface Case {
  readonly name: string;
  /** Runs before the measurement. */
  readonly prepare?: (shop: DiskShop, primary: string) => Promise<unknown>;
  /** Causes the event, and returns the servers that it takes out of service. Their own writers are not measured. */
  readonly inject: (shop: DiskShop, primary: string) => Promise<readonly string[]>;
  /** Returns the servers to service, as their provider would. The measurement includes this step. */
  readonly repair?: (shop: DiskShop, affected: readonly string[]) => Promise<unknown>;
}

/** Longer than the target, so that no repair can end a pause. */
const faultMs = 40_000;

function failPrimary(name: string, fault: "kill" | "cut" | "freeze", repair: "start" | "heal" | "thaw"): Case {
  return {
    name,
    inject: async ({ lab }, primary) => {
      await lab[fault](primary);
      await setTimeout(faultMs);
      return [primary];
    },
    repair: ({ lab }, [host = ""]) => lab[repair](host),
  };
}

const dropFrom = (address: string): string => `nft -f - <<END
table inet fault { chain inbound { type filter hook prerouting priority -400; iifname eth0 ip saddr ${address} drop; }; }
END`;

const cutLink: Case = {
  name: "cut-link",
  inject: async (shop, primary) => {
    const replica = await shop.findServer("sync_standby");
    await shop.sh(primary, dropFrom(shop.lab.host(replica).address));
    await shop.sh(replica, dropFrom(shop.lab.host(primary).address));
    await setTimeout(faultMs);
    return [];
  },
  repair: (shop) => Promise.all(servers.map((host) => shop.sh(host, "nft delete table inet fault 2>/dev/null || :"))),
};

const drain: Case = {
  name: "drain",
  inject: async (shop, primary) => {
    await shop.sh("m1", `skein node update --availability drain ${primary}`);
    await until({ what: `${primary} to drain`, timeoutMs: 300_000, everyMs: 1_000 }, async () => {
      return (await shop.sh(primary, "docker ps -q -f name=shop_")) === "";
    });
    return [primary];
  },
  repair: (shop, [host]) => shop.sh("m1", `skein node update --availability active ${host}`),
};

/** The update waits for the server, because stopping a second member would leave no majority. */
const updateWithNodeDown: Case = {
  name: "update-node-down",
  prepare: async (shop) => {
    // Only m1 can build, so it must stay up.
    const replica = await shop.findServer("replica");
    await shop.lab.kill(replica === "m1" ? await shop.findServer("sync_standby") : replica);
    await setTimeout(faultMs);
  },
  inject: async (shop) => {
    await shop.deploy("3", "--detach");
    await setTimeout(faultMs / 2);
    const status = await shop.lab.status();
    return status.filter(({ state }) => state === "off").map(({ name }) => name);
  },
  repair: async (shop, [host = ""]) => {
    await shop.lab.start(host);
    await shop.deploy("3");
  },
};

const cases: readonly Case[] = [
  failPrimary("power-cut", "kill", "start"),
  failPrimary("cable-cut", "cut", "heal"),
  failPrimary("frozen-host", "freeze", "thaw"),
  cutLink,
  drain,
  { name: "machine-reboot", inject: ({ lab }, primary) => rebootMachines(lab, [primary]).then(() => [primary]) },
  { name: "rolling-update", inject: (shop) => shop.deploy("2").then(() => []) },
  { name: "rollback", inject: (shop) => shop.sh("m1", "skein stack rollback shop").then(() => []) },
  updateWithNodeDown,
  {
    name: "blackout",
    inject: async ({ lab }) => {
      await Promise.all(servers.map((host) => lab.kill(host)));
      await Promise.all(servers.map((host) => lab.start(host)));
      return [];
    },
  },
  ...partialFaults,
];

/** Parses the arguments after `database`. */
export function selectDatabaseCases(names: readonly string[]): readonly Case[] {
  const available = cases.map(({ name }) => name);
  const unknown = names.find((name) => !available.includes(name));
  if (unknown !== undefined) throw new Error(`unknown case "${unknown}"; available: ${available.join(", ")}`);
  if (names.includes("rollback") && !names.includes("rolling-update"))
    throw new Error('the case "rollback" undoes "rolling-update", so select both');
  return cases.filter(({ name }) => names.length === 0 || names.includes(name));
}
