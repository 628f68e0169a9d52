import { expect, test } from "vitest";
import { soakSize } from "../../../raft/test/soak.ts";
import { findViolation, runSeed } from "../run.ts";

/*
 * Like ../model.test.ts, with half-broken nodes and periods without a leader. An invariant proves nothing about a
 * situation that never occurs, so the first histories must also reach the listed situations.
 */

const seed = process.env["SEED"];
const sample = 30;
const runs = Number(process.env["RUNS"] ?? soakSize({ sample, full: 2_000 }));
const listSeeds = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, index) => from + index);

const subjects = [
  {
    subject: "placement",
    hasStorage: false,
    situations: [
      "task leaves because of runtime-hung",
      "task leaves because of no-data-path",
      "task stays during a widespread fault",
      "task with a broken mount starts elsewhere",
      "no-data-path widespread",
      "peer-unreachable unconfirmed",
      "starts-fail active",
      "packet-loss active",
      "flapping active",
      "low-memory active",
      "stateless task restarts without a leader",
      "one-time task stays down without a leader",
    ],
  },
  {
    subject: "data",
    hasStorage: true,
    situations: [
      "pinned task stays on a hung node",
      "no-data-path active",
      "stateful task restarts without a leader",
      "stateful task stays down without a leader",
    ],
  },
];

test.each(seed === undefined ? subjects : [])(
  "upholds the $subject invariants, and reaches their safeguards",
  async ({ hasStorage, situations }) => {
    const reached = new Set<string>();
    for (const item of listSeeds(0, sample))
      expect(await runSeed(item, { hasStorage, hasFaults: true, reached })).toBeUndefined();
    expect(situations.filter((situation) => !reached.has(situation))).toEqual([]);
  },
  120_000,
);

test.each(seed === undefined ? listSeeds(sample, runs) : [Number(seed)])(
  "upholds all invariants with seed %i",
  async (item) => {
    for (const { hasStorage } of subjects) expect(await runSeed(item, { hasStorage, hasFaults: true })).toBeUndefined();
  },
);

test("places a pending task on the manager once the only other node has lost its data path too", async () => {
  const setup = ["join w1", "availability w1 pause", "network back", "describe m1 mesh=none"];
  expect(await findViolation([...setup, "create a network=back", "describe w1 mesh=none"], {})).toBeUndefined();
});

test.each([
  [
    "a state restore brings back a task that was restarted without a leader, and then removed",
    `work; admin create shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=3 skein.volume-move=on image=current;
    start-unreported m1; crash m1; save-state;
    ci deploy shop_shards volume=shop_shard{{.Task.Slot}}:/data replicas=2 release=false; restore-state`,
  ],
  [
    "a held stop-first update follows an unfinished start-first update",
    `join w1; join w3; impair m1 hang; admin deploy shop_web replicas=2 skein.canary=1 order=start-first image=current;
    impair w1 isolated; ci deploy shop_web replicas=2 order=start-first image=app:1; work; impair w3 hang; wait 16000;
    ci deploy shop_web replicas=3 skein.canary=1 skein.min-available=1 image=digest release=true`,
  ],
  [
    "a task returns from a down node, and its replacement has another version of the same spec",
    `join w1; admin deploy shop_web replicas=2 constraint=node.hostname==w1; ci deploy shop_web replicas=3 release=false;
    admin deploy shop_web replicas=2 constraint=node.hostname==w1; ci deploy shop_web replicas=3 release=false;
    work; kill w1; revive w1; kill w1; revive w1; busy 124379`,
  ],
  [
    "a state restore brings back a task whose volume was deleted and created again",
    `join w1; join w3; admin create shop_db volume=blog_files:/data; work; save-state;
    admin deploy shop_db volume=shop_data:/data constraint=node.hostname==w1; admin stop shop_db; work; delete w1;
    ci run shop_db; work; admin deploy shop_db volume=blog_files:/data image=app:1 onfail=rollback;
    busy 298043; busy 273677; busy 473952;
    admin deploy shop_db volume=shop_data:/data constraint=node.hostname!=w2; restore-state`,
  ],
])("upholds all invariants when %s", async (_, history) => {
  expect(await findViolation(history.split(/;\s+/), { hasStorage: true })).toBeUndefined();
});

test("keeps an old task whose node returns while the node of its replacement hangs", async () => {
  const history = `join w1; network back; create c replicas=3 network=back; work; kill m1; work; impair w1 hang;
    update c force order=stop-first label=skein.affinity=service==b,service!=c; heal`;
  expect(await findViolation(history.split(/;\s+/), {})).toBeUndefined();
});

test("keeps a last-resort task on a node whose packet loss was confirmed when the node went down", async () => {
  expect(await runSeed(537, { hasFaults: true })).toBeUndefined();
});
