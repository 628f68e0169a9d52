import type { Random } from "../../../raft/test/random.ts";

/*
 * Generates histories in which an admin moves, loses and selects the copies of one database's volume. Most states of a
 * copy need several events on the right node, so these histories name nodes by role (see `CopyActions.resolve`).
 */

const options = "volume=shop_data:/data skein.backup.to=offsite";
const move = "admin move shop_db 1 @other";
const cancel = "admin cancel shop_db";
const settle = ["work", "wait 61000", "work"];

/** Both replicas of the sidecar share the database's copy. The constraint only places them, so no event interferes. */
const addSidecar = [
  "heal",
  ...settle,
  "admin create shop_web volume=shop_data:/data:ro replicas=2 constraint=node.hostname==@data",
  "work",
  "admin deploy shop_web volume=shop_data:/data:ro replicas=2",
  ...settle,
].join("; ");

function whileStopped(...lines: readonly string[]): readonly string[] {
  return ["admin stop shop_db", "work", ...lines, "admin start shop_db"];
}

const episodes: readonly (readonly string[])[] = [
  [move],
  [move, ...settle, "wait 700000000"],
  [move, ...settle, ...whileStopped("copy rm @data", "copy rm @spare")],
  [move, "work", cancel, cancel],
  [move, ...settle, ...whileStopped("copy use @spare")],
  [move, ...settle, "crash @data", "copy use @spare"],
  ["copy after-install delete", move, ...settle, "copy use @spare"],
  ["copy after-install recreate", move, ...settle, "copy use @spare"],
  ["copy after-install replace", move],
  ["copy after-install write", move],
  ["kill @data", "copy forget @data", "work", "admin select shop_db 1"],
  ["kill @data", "admin recover shop_db 1 @other"],
  ["crash @data", "admin failover shop_db 1"],
  ["admin select shop_db 1"],
  ["admin update shop_db skein.standby=1h", ...settle, "copy prune"],
  [...whileStopped("delete @data", "work", "copy refill"), "work", "copy use @spare"],
  [...whileStopped("copy unmount @data", "work"), ...settle, "copy mount"],
  // The second service shares the volume, and must follow it.
  ["admin create shop_tool volume=shop_data:/data", "work", "admin stop shop_tool", "work", move].concat(
    settle,
    "admin start shop_tool",
    "work",
    "admin rm shop_tool",
  ),
  ...[move, "admin restore shop_db 1", "admin select shop_db 1"].map((line) => [
    addSidecar,
    line,
    ...settle,
    "admin rm shop_web",
  ]),
];

export function generateCopyOperations(random: Random): readonly string[] {
  const create = `admin create shop_db ${options}${random.chance(0.3) ? " skein.standby=1h" : ""}`;
  const lines = ["join w1", "join w2", "join w3", "work", create, "work", "admin backup shop_db", "work"];
  for (let count = 2 + random.below(3); count > 0; count -= 1) {
    for (const line of random.pick(episodes) ?? []) {
      lines.push(...line.split("; "));
      const interference = [
        "leader",
        "away -90000",
        "kill @other",
        "copy use @spare",
        "copy rm @spare",
        `busy ${random.below(1_000)}`,
      ];
      if (random.chance(0.1)) lines.push(random.pick(interference) ?? "");
    }
    lines.push(...settle, ...(random.chance(0.7) ? ["heal", "work"] : []));
  }
  const restore = ["heal", ...settle, "save-state", "copy after-install", move, ...settle, "restore-state"];
  return [...lines, ...(random.chance(0.2) ? restore : []), "heal"];
}
