import { expect, test } from "vitest";
import type { Random } from "../../../raft/test/random.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { generateOperations } from "../operation.ts";
import { findViolation, runSeed } from "../run.ts";

/* Simulates clusters of one and two nodes, with bind mounts, reboots and engine restarts. */

const mounts = [
  "",
  "volume=/srv:/srv",
  "volume=nas:/srv:nfs-driver",
  "volume=nas:/srv:nfs-driver",
  "volume=/var/run/docker.sock:/var/run/docker.sock",
];

function generate(random: Random): readonly string[] {
  const nodes = random.chance(0.5) ? ["m1"] : ["m1", "w1"];
  const interrupt = (): readonly string[] => {
    const node = random.pick(nodes);
    const outage = [`crash ${node}`, "wait 61000", "work", `revive ${node}`];
    return random.pick([[`restart-engine ${node}`], [`reboot ${node}`], outage]) ?? [];
  };
  const lines = generateOperations(random)
    .filter((line) => !line.startsWith("join "))
    .map((line) => line.replace(/^(\S+) w\d+/, `$1 ${nodes.at(-1)}`))
    .map((line) => (line.startsWith("create ") ? `${line} ${random.pick(mounts)}`.trim() : line))
    .flatMap((line) => (random.chance(0.15) ? [line, ...interrupt()] : [line]));
  const joins = nodes.slice(1).map((node) => `join ${node}`);
  return [...joins, ...lines, `quiet-reboot ${random.pick(nodes)} ${random.pick([0, 61_000])}`];
}

const seed = process.env["SEED"];
const runs = Number(process.env["RUNS"] ?? soakSize({ sample: 20, full: 2_000 }));

test.each(seed === undefined ? Array.from({ length: runs }, (_, index) => index) : [Number(seed)])(
  "upholds all invariants with reboots, with seed %i",
  async (item) => expect(await runSeed(item, { generate })).toBeUndefined(),
);

test.each([
  [[], ["a lost task with a bind mount resumes", "a task is kept"]],
  [["join w1"], ["a replaced task stays down"]],
])("keeps a task through four long reboots, unless another node takes over: %j", async (joins, situations) => {
  const reached = new Set<string>();
  const reboots = Array.from({ length: joins.length > 0 ? 1 : 4 }, () => "quiet-reboot m1 61000");
  const history = ["create a volume=nas:/srv:nfs-driver restart=on-failure:1000:3", "work", ...joins, ...reboots];
  expect(await findViolation(history, { reached })).toBeUndefined();
  expect([...reached]).toEqual(expect.arrayContaining(situations));
});
