import type { Random } from "../../../raft/test/random.ts";

/**
 * Generates a history of the stack shop. A line such as `stack ci deploy 7 atomic` deploys version 7 of its file: see
 * `StackSimulation`. The other lines are those of the storage histories.
 */
export function generateStackOperations(random: Random): readonly string[] {
  const pick = (...options: readonly string[]): string => random.pick(options) ?? "";
  const flags = (probability: number, ...all: readonly string[]): string[] =>
    all.filter(() => random.chance(probability));
  const user = (): string => pick("admin", "ci");
  const service = (): string => pick("shop_web", "shop_worker", "shop_extra");
  let version = 0;
  const deploy = (): string => {
    version += 1;
    const options = [
      ...flags(0.4, "atomic", "prune", "extra", "seed", "revert"),
      ...(version % 5 === 0 ? ["volume"] : []),
      ...flags(0.12, "bind", "broken", "invalid", "canary"),
    ];
    return ["stack", user(), "deploy", version, ...options].join(" ");
  };
  const progress = (): readonly string[] =>
    Array.from({ length: 1 + random.below(4) }, () => ["work", "wait 6000"]).flat();
  const kinds: readonly (readonly [number, () => string | readonly string[]])[] = [
    [6, deploy],
    [3, () => `stack ${user()} rollback ${pick("", `${1 + random.below(version + 1)}`)}`.trim()],
    [8, progress],
    [2, () => `stack ${user()} ${pick("stop", "start", "start", "restart")}`],
    [3, () => `busy ${random.below(1_000_000)}`],
    [1, () => `fault ${random.below(1_000_000)}`],
    [2, () => `${user()} update ${service()} ${pick("replicas=3", `image=manual:${random.below(1_000_000)}`)}`],
    [1, () => `${user()} ${pick("rollback", "restart", "promote", "promote", "rm")} ${service()}`],
    [2, () => `${user()} move shop_db 1 ${pick("m1", "w1", "w2")}`],
    [2, () => pick("leader", "leader", "away 30000")],
  ];
  const weighted = kinds.flatMap(([weight, make]) => Array.from({ length: weight }, () => make));
  const lines = Array.from({ length: 30 }, () => random.pick(weighted)?.() ?? []).flat();
  return ["join w1", "join w2", "work", "stack admin deploy 0", "work", "wait 6000", "work", "wait 6000", ...lines];
}

/** Generates attempts to take over the Compose project shop on w1. Users and faults act while each attempt is running. */
export function generateTakeoverOperations(random: Random): readonly string[] {
  const pick = (...options: readonly string[]): string => random.pick(options) ?? "";
  const step = (): string => `busy ${random.below(1_000_000)}`;
  const service = (): string => pick("shop_db", "shop_web", "shop_worker");
  const disturbances: readonly (() => string | readonly string[])[] = [
    () => "compose rm",
    () => "compose fail",
    () => pick("leader", "away 30000", "away 700000"),
    () => [pick("kill w1", "crash w1", "kill w2"), step(), pick("wait 6000", "wait 700000"), step(), "heal"],
    () => `fault ${random.below(1_000_000)}`,
    () => [`admin move shop_db 1 ${pick("m1", "w2")}`, "work"],
    () => `admin ${pick("rm", "restart", "stop")} ${service()}`,
    () => `admin update ${service()} image=manual:${random.below(1_000_000)}`,
    () => `stack admin ${pick("rollback", "stop", "restart")}`,
  ];
  const disturb = (): readonly string[] =>
    [Array.from({ length: random.below(4) }, step), random.pick(disturbances)?.() ?? []].flat();
  const attempt = (version: number): readonly string[] => [
    `stack admin deploy ${version} ${pick("", "", "atomic", "broken", "invalid")}`.trim(),
    ...Array.from({ length: random.below(4) }, disturb).flat(),
    ...(random.chance(0.7) ? ["work", "wait 6000", "work"] : []),
    ...(random.chance(0.2) ? ["compose rm"] : []),
  ];
  return ["join w1", "join w2", "work", "compose up", "work", ...[0, 1, 2].flatMap(attempt)];
}
