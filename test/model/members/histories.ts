import type { Random } from "../../../raft/test/random.ts";
import { memberFaults } from "../faults/node-faults.ts";
import { generateStorageOperations } from "../storage/histories.ts";

const hostname = "hostname=pg-{{.Task.Slot}}";
const checks = "skein.ready.tcp=1 skein.primary.tcp=2";
const updateOptions = ["", "", "parallel=0", "parallel=2", "parallel=1", "delay=700", "onfail=rollback", "monitor=0"];

/** Generates planned operations and faults for a set of members, and for a stateless service with a `ready` check. */
export function generateMemberOperations(random: Random): readonly string[] {
  const replicas = random.chance(0.7) ? 3 : 5;
  const nodes = ["m1", ...Array.from({ length: replicas - random.below(2) }, (_, index) => `w${index + 1}`)];
  const pickNode = (): string => random.pick(nodes) ?? "m1";
  const pickSeed = (): number => random.below(1_000_000);
  const pickService = (): string => (random.chance(0.8) ? "a" : "b");
  const operations: readonly (readonly [weight: number, generate: () => string])[] = [
    [5, () => `update ${pickService()} image=x:${random.below(9)} ${random.pick(updateOptions)}`.trim()],
    [2, () => `${random.pick(["rollback", "restart", "rebalance"])} ${pickService()}`],
    [2, () => `availability ${pickNode()} drain`],
    [3, () => `availability ${pickNode()} active`],
    [2, () => `${random.pick(["kill", "crash", "reboot"])} ${pickNode()}`],
    [3, () => `revive ${pickNode()}`],
    [1, () => random.pick(["leader", "unknown", `fault ${pickSeed()}`]) ?? "leader"],
    [7, () => `probe ${pickSeed()}`],
    [9, () => `busy ${pickSeed()}`],
    [3, () => "work"],
    [4, () => `wait ${random.pick([700, 5_000, 61_000])}`],
  ];
  const weighted = operations.flatMap(([weight, generate]) => Array.from({ length: weight }, () => generate));
  return [
    ...nodes.slice(1).map((name) => `join ${name}`),
    "network back",
    `create a replicas=${replicas} max=1 ${hostname} volume=pg-{{.Task.Slot}}:/data network=back port=80:80 ${checks}`,
    `create b replicas=2 network=back skein.ready.tcp=1 order=${random.pick(["start-first", "stop-first"])}`,
    "work",
    ...Array.from({ length: 15 + random.below(25) }, () => random.pick(weighted)?.() ?? "work"),
    ...(random.chance(0.7) ? ["heal"] : []),
  ];
}

/** Adds broken disks and packet loss to a history, on one node or on all nodes at a time. */
export function addMemberFaults(random: Random, lines: readonly string[]): readonly string[] {
  const setupLength = lines.indexOf("work");
  const nodes = ["m1", ...lines.slice(0, setupLength).flatMap((line) => /^join (.+)/.exec(line)?.[1] ?? [])];
  const generateEpisode = (): readonly string[] => {
    const kind = random.pick(memberFaults);
    const affected = random.chance(0.15) ? nodes : [random.pick(nodes)];
    const faults = random.chance(0.35)
      ? nodes.map((name) => `repair ${name}`)
      : affected.map((name) => `impair ${name} ${kind}`);
    return [...faults, `wait ${random.pick([700, 11_000, 61_000])}`];
  };
  // The first episode meets a complete set, which the later episodes rarely do.
  return lines.flatMap((line, index) => [
    line,
    ...(index === setupLength || (index > setupLength && random.chance(0.2)) ? generateEpisode() : []),
  ]);
}

/** Turns the sharded service of a storage history into a set of members, which adds moves and backups. */
export function generateMemberStorageOperations(random: Random): readonly string[] {
  return generateStorageOperations(random).flatMap((line) => [
    line.includes("shop_shard{{") ? `${line.replace(/ skein\.min-available=\S+/, "")} ${hostname} ${checks}` : line,
    ...(random.chance(0.1) ? [`probe ${random.below(1_000_000)}`] : []),
  ]);
}
