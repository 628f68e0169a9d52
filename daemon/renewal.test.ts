import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { realClock, realRandom } from "../base/io/real.ts";
import type { Identity } from "./identity.ts";
import { createLogger } from "./log.ts";
import { Renewal } from "./renewal.ts";
import { workerIdentity } from "./test/worker-identity.ts";

/* When a node asks for another certificate. Time is advanced. */

const hourMs = 3_600_000;
let identity: Identity;
let asked: string[];
let answer: () => void;
let renewal: Renewal;
let stop: AbortController;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date", "performance"] });
  identity = { ...(await workerIdentity()), root: "first" };
  asked = [];
  answer = () => undefined;
  stop = new AbortController();
  renewal = new Renewal({
    identity: () => identity,
    renew: async () => {
      asked.push(identity.root);
      answer();
    },
    clockFault: () => Promise.resolve(undefined),
    clock: realClock,
    random: { ...realRandom, fraction: () => 0.5 },
    log: createLogger({ level: "error", now: realClock.now, print: () => undefined }),
    signal: stop.signal,
  });
  renewal.run().catch(() => undefined); // It ends with the signal's reason.
});
afterEach(() => {
  stop.abort(new Error("the test is over"));
  vi.useRealTimers();
});

const gets = (root: string) => () => {
  identity = { ...identity, root };
};

test("nothing is asked for while the certificate is good", async () => {
  renewal.follow({ roots: "first", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(24 * hourMs);
  expect(asked).toEqual([]);
});

test("another root is asked for within the time that all nodes share", async () => {
  answer = gets("second");
  renewal.follow({ roots: "second", spreadMs: 60_000 });
  await vi.advanceTimersByTimeAsync(29_000);
  expect(asked).toEqual([]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(asked).toEqual(["first"]);
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(asked).toEqual(["first"]);
});

test("roots that change while the answer is on its way are asked for again", async () => {
  answer = () => {
    answer = gets("third");
    renewal.follow({ roots: "third", spreadMs: 0 });
    identity = { ...identity, root: "second" };
  };
  renewal.follow({ roots: "second", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(asked).toEqual(["first", "second"]);
  expect(identity.root).toBe("third");
});

test("the leader's answer counts, also if it is not what somebody behind it has told", async () => {
  answer = gets("second");
  renewal.follow({ roots: "outdated", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(asked).toEqual(["first"]);
});

test("a manager that refuses a new certificate as well is not obeyed", async () => {
  renewal.refused();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(asked).toHaveLength(1);
  renewal.refused();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(asked).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(60_000);
  renewal.refused();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(asked).toHaveLength(2);
});

test("what has failed is tried again, and tells why", async () => {
  answer = () => {
    throw new Error("no manager answers");
  };
  renewal.refused();
  await vi.advanceTimersByTimeAsync(100);
  expect(renewal.fault).toBe("no manager answers");
  await vi.advanceTimersByTimeAsync(16_000);
  expect(asked).toHaveLength(3);
  answer = gets("first");
  await vi.advanceTimersByTimeAsync(60_000);
  expect(renewal.fault).toBeUndefined();
  expect(asked).toHaveLength(4);
});
