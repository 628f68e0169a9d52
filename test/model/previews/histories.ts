import type { Random } from "../../../raft/test/random.ts";

const previewNames = ["a", "a-b", "c"];

/**
 * Generates a history of the previews of the stack shop. `preview pr deploy a 7 60000` deploys version 7 for a minute:
 * see `PreviewSimulation`. The other lines are those of the storage histories.
 */
export function generatePreviewOperations(random: Random): readonly string[] {
  const pick = (...options: readonly string[]): string => random.pick(options) ?? "";
  const subject = (verb: string): string => `preview ${pick("admin", "pr")} ${verb} ${pick(...previewNames)}`;
  let version = 0;
  const deploy = (): string => {
    version += 1;
    const mistake = random.chance(0.2) ? pick("volume", "secret", "network", "port", "bind", "broken") : "";
    return `${subject("deploy")} ${version} ${pick("5000", "60000", "3600000")} ${mistake}`.trim();
  };
  const kinds: readonly (readonly [number, () => string | readonly string[]])[] = [
    [7, deploy],
    [2, () => subject("rm")],
    [1, () => subject("rollback")],
    [8, () => ["work", `wait ${pick("2000", "6000", "40000")}`, "work"]],
    [3, () => `busy ${random.below(1_000_000)}`],
    [1, () => `admin move shop--${pick(...previewNames)}_db 1 ${pick("m1", "w1", "w2")}`],
    [2, () => `kill ${pick("w1", "w2")}`],
    [2, () => `revive ${pick("w1", "w2")}`],
    [2, () => pick("leader", "leader", "away 30000", "away 7200000")],
  ];
  const weighted = kinds.flatMap(([weight, make]) => Array.from({ length: weight }, () => make));
  return Array.from({ length: 30 }, () => random.pick(weighted)?.() ?? []).flat();
}
