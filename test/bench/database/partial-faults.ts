import { setTimeout } from "node:timers/promises";
import { until } from "../../../deploy/tools/until.ts";
import { probeIntervalMs } from "../../../overlay-net/mesh/liveness.ts";
import { findMember, servers } from "../../e2e/databases/patroni/shop.ts";
import type { Case, DiskShop } from "./cases.ts";

/* The faults of a server that is half alive. */

/** Longer than the target, so that no repair can end a pause. */
const faultMs = 48_000;

function defineFault(
  name: string,
  inject: (shop: DiskShop, host: string) => Promise<unknown>,
  rest?: Partial<Case>,
): Case {
  return { name, inject: (shop, primary) => inject(shop, primary).then(() => [primary]), ...rest };
}

async function keepDiskFull({ lab }: DiskShop, host: string): Promise<void> {
  for (const end = Date.now() + faultMs; Date.now() < end; await setTimeout(500)) await lab.fillDisk(host);
}

async function flap({ lab }: DiskShop, host: string): Promise<void> {
  for (let elapsedMs = 0; elapsedMs < faultMs; elapsedMs += 12_000) {
    await lab.cut(host);
    await setTimeout(8_000);
    await lab.heal(host);
    await setTimeout(4_000);
  }
}

function restart({ lab }: DiskShop, host: string): Promise<void> {
  return lab.stopAgent(host).then(() => lab.start(host));
}

/** Only the leader's clock can affect other servers. */
async function makeLeaderWithFakeClock(shop: DiskShop, host: string): Promise<void> {
  shop.lab.setClock(host, "+0");
  await restart(shop, host);
  await makeLeader(shop, host);
}

/** Restarts the other managers until the host is the leader. */
async function makeLeader(shop: DiskShop, host: string): Promise<void> {
  await until({ what: `${host} to be the leader`, timeoutMs: 180_000, everyMs: 1_000 }, async () => {
    const nodes = await shop.sh(host, "skein node ls --format '{{.Hostname}} {{.ManagerStatus}}'").catch(() => "");
    const leader = servers.find((name) => nodes.includes(`${name} Leader`));
    if (leader !== undefined && leader !== host && !nodes.includes("Unreachable")) await restart(shop, leader);
    return leader === host;
  });
  // A restarted manager is a witness of the fault only once it has probed the other nodes.
  await shop.waitForWrites(servers, Date.now() + 2 * probeIntervalMs);
}

/** Exits with 1 unless PostgreSQL has rejected a connection. */
const slotHog = `
import psycopg2, sys, time
connections, is_full, end = [], False, time.time() + ${faultMs / 1_000}
while time.time() < end:
    try:
        connections.append(psycopg2.connect(user="postgres"))
    except psycopg2.OperationalError as error:
        is_full = is_full or "too many clients" in str(error)
        time.sleep(0.05)
sys.exit(not is_full)`;

export const partialFaults: readonly Case[] = [
  defineFault("full-disk", keepDiskFull, { repair: ({ lab }, [host = ""]) => lab.freeDisk(host) }),
  defineFault("hanging-disk", ({ lab }, host) => lab.withFrozenDisk(host, () => setTimeout(faultMs)), {
    prepare: makeLeader,
  }),
  defineFault("read-only-disk", ({ lab }, host) => lab.breakDisk(host).then(() => setTimeout(faultMs)), {
    repair: ({ lab }, [host = ""]) => lab.repairDisk(host).then(() => lab.start(host)),
  }),
  defineFault(
    "wrong-clock",
    ({ lab }, host) => {
      lab.setClock(host, "+70d");
      return setTimeout(faultMs);
    },
    { prepare: makeLeaderWithFakeClock, repair: async ({ lab }, [host = ""]) => lab.setClock(host, "+0") },
  ),
  defineFault("no-connection-slot", (shop, host) =>
    shop.sh(host, `docker exec ${findMember()} python3 -c '${slotHog}'`),
  ),
  defineFault(
    "restored-snapshot",
    async ({ lab }, host) => {
      await lab.restoreSnapshot(host);
      await lab.start(host);
      await setTimeout(faultMs);
    },
    { prepare: ({ lab }, host) => lab.takeSnapshot(host).then(() => setTimeout(20_000)) },
  ),
  // Packet loss comes last, because Raft's adaptive timeouts slow down elections for minutes afterwards.
  defineFault("flapping-link", flap),
  defineFault("flapping-leader", flap, { prepare: makeLeader }),
  defineFault("packet-loss", ({ lab }, host) => lab.drop(host, 30).then(() => setTimeout(faultMs)), {
    repair: ({ lab }, [host = ""]) => lab.drop(host, 0),
  }),
];
