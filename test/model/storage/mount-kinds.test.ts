import { expect, test } from "vitest";
import type { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { runSeed } from "../run.ts";

/*
 * Runs a database on each kind of mount, next to containers that Skein does not manage. The invariants of `Storage` fail
 * if a task starts on empty or older data, or together with another writer.
 */

const kinds = {
  volume: "image=db:1 volume=shop_data:/data",
  "host-path": "image=db:1 volume=/srv/shop_data:/data",
  anonymous: "image=declares-volume:1",
};

const nodes = ["w1", "w2", "w3"];
const events: readonly ((node: string, seed: number) => string)[] = [
  (node) => `kill ${node}; wait 61000`,
  (node) => `crash ${node}; wait 61000`,
  (node) => `availability ${node} drain`,
  (node) => `availability ${node} active`,
  (node) => `revive ${node}`,
  (node) => `admin update shop_db constraint=node.hostname!=${node}; work; admin update shop_db anywhere`,
  (_, seed) => `admin update shop_db env=V=${seed}`,
  (_, seed) => `admin update shop_db env=V=${seed}; busy ${seed}; admin rollback shop_db`,
  () => "admin restart shop_db",
  () => "admin update shop_db replicas=0; work; wait 700000000; admin update shop_db replicas=1",
  () => "admin stop shop_db; work; foreign start; admin start shop_db; work; wait 61000; work; foreign stop",
  () => "leader",
  () => "heal",
  (_, seed) => `fault ${seed}`,
  (_, seed) => `busy ${seed}`,
];

function generate(mount: string, random: Random): readonly string[] {
  const order = random.pick(["start-first", "stop-first"]);
  const lines = [...nodes.map((node) => `join ${node}`), "availability m1 pause", "work"];
  lines.push(`admin create shop_db ${mount} order=${order}`, "work");
  for (let count = 4 + random.below(8); count > 0; count -= 1) {
    const event = random.pick(events)?.(random.pick(nodes) ?? "", random.below(1_000_000)) ?? "";
    lines.push(...event.split("; "), ...(random.chance(0.7) ? ["work"] : []));
  }
  return [...lines, "heal"];
}

test.each(Object.entries(kinds))("keeps data of the kind %s with its only writer", async (kind, mount) => {
  const reached = new Set<string>();
  const options = { hasStorage: true, reached, generate: (random: Random) => generate(mount, random) };
  const seed = process.env["SEED"];
  const seeds = seed === undefined ? Array(soakSize({ sample: 15, full: 1_000 })).keys() : [Number(seed)];
  for (const item of seeds) expect(await runSeed(item, options)).toBeUndefined();
  if (seed === undefined) expect([...reached]).toEqual(expect.arrayContaining([kind, "foreign-writer"]));
});
