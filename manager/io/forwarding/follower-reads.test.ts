import { expect, test } from "vitest";
import { asId } from "../../../model/shared/id.ts";
import { createState } from "../../store/state.ts";
import { FollowerReads } from "./follower-reads.ts";

const signal = new AbortController().signal;

/** Creates a follower that has applied `applied` entries, and a leader whose responses the test controls. */
function follower(applied = 5) {
  const questions: PromiseWithResolvers<object | undefined>[] = [];
  const state = { applied, waits: 0 };
  const reads = new FollowerReads({
    raft: {
      status: () => ({ appliedIndex: state.applied }),
      applied: (index, { signal: until }) => {
        state.waits += 1;
        return new Promise((resolve, reject) => {
          until.addEventListener("abort", () => (state.applied >= index ? resolve() : reject(until.reason)));
        });
      },
    },
    view: () => createState(),
    requestReadIndex: () => {
      questions.push(Promise.withResolvers());
      return questions.at(-1).promise;
    },
    stopped: signal,
  });
  const requested = (count: number) => expect.poll(() => questions.length).toBe(count);
  return { reads, questions, state, asked: requested };
}

test("sends a new read index request for reads that arrive while a request is in flight", async () => {
  const { reads, questions, asked: requested } = follower();
  const first = [reads.rows(signal), reads.rows(signal)];
  await requested(1);
  const later = [reads.rows(signal), reads.rows(signal)];
  questions[0]?.resolve({ index: 4, nowMs: 7, managers: [{ nodeId: "n1", leader: true, reachable: true }] });
  const [rows] = await Promise.all(first);
  expect(rows?.now()).toBe(7);
  expect(rows?.managerStates().get(asId("n1"))).toEqual({ leader: true, reachable: true });
  await requested(2);
  questions[1]?.resolve({ index: 5, nowMs: 8 });
  expect((await Promise.all(later)).map((each) => each?.now())).toEqual([8, 8]);
  expect(questions).toHaveLength(2);
});

test("forwards a read when the leader returns no read index", async () => {
  const { reads, questions, asked: requested } = follower();
  const read = reads.rows(signal);
  await requested(1);
  questions[0]?.resolve(undefined);
  expect(await read).toBeUndefined();
});

test("forwards reads to the leader while the follower is lagging", async () => {
  const { reads, questions, state, asked: requested } = follower();
  const read = reads.rows(signal);
  await requested(1);
  questions[0]?.resolve({ index: 9 });
  expect(await read).toBeUndefined();
  expect(await reads.rows(signal)).toBeUndefined();
  expect([questions.length, state.waits]).toEqual([1, 1]);
  state.applied = 9;
  const again = reads.rows(signal);
  await requested(2);
  questions[1]?.resolve({ index: 9 });
  expect(await again).toBeDefined();
});

test("forwards a service read to the leader after a no-op update", async () => {
  const { reads, questions, asked: requested } = follower();
  const read = reads.rows(signal);
  await requested(1);
  questions[0]?.resolve({ index: 1, askedAgain: ["s1"] });
  const rows = await read;
  expect(rows?.wasLastUpdateNoOp({ id: "s2" })).toBe(false);
  expect(() => rows?.wasLastUpdateNoOp({ id: "s1" })).toThrow(expect.objectContaining({ code: "NO_LEADER" }));
});
