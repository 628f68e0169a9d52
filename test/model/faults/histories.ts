import type { Random } from "../../../raft/test/random.ts";
import { faultKinds } from "./node-faults.ts";

/** Adds partial node failures and periods without a leader to a history. */
export function addFaults(random: Random, lines: readonly string[]): readonly string[] {
  const setupLength = lines.findIndex((line) => line.includes("create "));
  const nodes = ["m1", ...lines.slice(0, setupLength).flatMap((line) => /^join (.+)/.exec(line)?.[1] ?? [])];
  // A node never restarts a database that has backups, and the usual histories have no other databases.
  const hasBackups = random.chance(0.5);
  return lines.flatMap((line, index) => [
    hasBackups ? line : line.replace(/ (\S*skein\.backup\.\S+|dump|check)(?= |$)/g, ""),
    // Random specs seldom give a running task that may move, or a running task that must run only once.
    ...(line === "network back" ? ["create c replicas=3 network=back", "create once restart=none"] : []),
    ...(index >= setupLength && random.chance(0.18) ? generateEpisode(random, nodes) : []),
  ]);
}

function generateEpisode(random: Random, nodes: readonly string[]): readonly string[] {
  const node = random.pick([...nodes, "w1", "w1"]); // Most databases are on w1.
  const kind = random.pick([...faultKinds, "hang", "isolated"]);
  const before = random.chance(0.7) ? ["work"] : [];
  const after = [`wait ${random.pick([5_000, 16_000, 31_000])}`, `busy ${random.below(1_000_000)}`];
  switch (random.below(10)) {
    case 0:
    case 1:
      return [...before, `leaderless ${random.pick([5_000, 61_000])} ${random.below(1_000_000)}`];
    case 2:
      return [...before, `kill ${node}`, `revive ${node}`, `kill ${node}`, "work", `revive ${node}`];
    case 3:
      return [...before, ...nodes.slice(-3).map((name) => `impair ${name} ${kind}`), ...after];
    case 4:
      return ["work", `impair ${node} hang`, "wait 16000", "work"];
    case 5:
      return nodes.filter(() => random.chance(0.7)).map((name) => `repair ${name}`);
    default:
      return [...before, `impair ${node} ${kind}`, ...after];
  }
}
