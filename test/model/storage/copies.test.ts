import { expect, test } from "vitest";
import type { CopyState, OldCopy, StandbyState } from "../../../model/volume/copy-state.ts";
import { soakSize } from "../../../raft/test/soak.ts";
import { findViolation, runSeed } from "../run.ts";
import { generateCopyOperations } from "./copy-histories.ts";

/* Like ../model.test.ts, with histories that must reach every state of a volume copy. */

const seed = process.env["SEED"];
const sample = 40;
const runs = Number(process.env["RUNS"] ?? soakSize({ sample, full: 2_000 }));
const options = { hasStorage: true, generate: generateCopyOperations };

/** A new state does not compile until it is listed here. */
const states: Readonly<
  Record<Exclude<CopyState["kind"], "old"> | OldCopy["why"] | StandbyState | "lost-source" | "unmounted", true>
> = {
  current: true,
  chosen: true,
  unconfirmed: true,
  deleted: true,
  abandoned: true,
  outdated: true,
  reserved: true,
  moved: true,
  "failed-start": true,
  "failed-move": true,
  replaced: true,
  leftover: true,
  "lost-source": true,
  unmounted: true,
  incomplete: true,
  standby: true,
  retired: true,
  installing: true,
  missing: true,
  discarded: true,
};

test("upholds all invariants, and reaches every state of a copy", async () => {
  if (seed !== undefined) return expect(await runSeed(Number(seed), options)).toBeUndefined();
  const reached = new Set<string>();
  for (let item = 0; item < sample; item += 1) expect(await runSeed(item, { ...options, reached })).toBeUndefined();
  expect(Object.keys(states).filter((state) => !reached.has(state))).toEqual([]);
});

test.each(Array.from({ length: runs - sample }, (_, index) => sample + index))(
  "upholds all invariants with seed %i",
  async (item) => expect(await runSeed(item, options)).toBeUndefined(),
);

const stop = "admin stop shop_db; work";

test.each([
  [
    "a copy is deleted after a user has returned to it",
    `admin move shop_db 1 w1; work; ${stop}; copy use m1; delete m1; work`,
  ],
  [
    "a copy is deleted while the task of an abandoned copy remains",
    `kill m1; copy forget m1; work; ${stop}; delete w1; work; copy refill`,
  ],
  [
    "a copy is deleted before its node has stored the choice, and is refilled",
    `${stop}; copy use m1; delete m1; work; copy refill; work`,
  ],
  [
    "the source of a move is recreated, and a new service has two replicas on its node",
    "copy after-install recreate; admin move shop_db 1 w1; work; admin create shop_web volume=shop_data:/data:ro replicas=2 constraint=node.hostname==m1",
  ],
  ["a user selects the copy right after abandoning it", "kill m1; copy forget m1; copy use m1"],
])("starts no task on the wrong data when %s", async (_, events) => {
  const history = `admin create shop_db volume=shop_data:/data; work; join w1; work; ${events}; admin start shop_db`;
  expect(await findViolation(history.split("; "), options)).toBeUndefined();
});

test("leaves one current copy when a user selects an old copy during a switch to the standby copy", async () => {
  const history = `join w1; join w2; join w3; admin create shop_db volume=shop_data:/data skein.backup.to=offsite skein.standby=1h;
    work; admin move shop_db 1 @other; work; kill @data; copy forget @data; admin select shop_db 1; copy use @spare; work;
    admin create shop_tool volume=shop_data:/data`;
  expect(await findViolation(history.split(/;\s+/), options)).toBeUndefined();
});
