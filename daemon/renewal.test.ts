import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { realClock, realRandom } from "../base/io/real.ts";
import type { Identity } from "./identity.ts";
import { createLogger } from "./log.ts";
import { Renewal } from "./renewal.ts";
import { workerIdentity } from "./test/worker-identity.ts";

/* Tests when a node requests a new certificate, using fake timers. */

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
  renewal.run().catch(() => undefined); // run() rejects with the signal's abort reason.
});
afterEach(() => {
  stop.abort(new Error("the test is over"));
  vi.useRealTimers();
});

const gets = (root: string) => () => {
  identity = { ...identity, root };
};

test("sends no request while the certificate is not due for renewal", async () => {
  renewal.follow({ roots: "first", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(24 * hourMs);
  expect(asked).toEqual([]);
});

test("renews for a new root CA within the rotation's spread period", async () => {
  answer = gets("second");
  renewal.follow({ roots: "second", spreadMs: 60_000 });
  await vi.advanceTimersByTimeAsync(29_000);
  expect(asked).toEqual([]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(asked).toEqual(["first"]);
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(asked).toEqual(["first"]);
});

test("renews again when the root CAs change during a request", async () => {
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

test("trusts the leader's response over root CAs from a lagging manager", async () => {
  answer = gets("second");
  renewal.follow({ roots: "outdated", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(asked).toEqual(["first"]);
});

test("does not renew again when a manager rejects a newly issued certificate", async () => {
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

test("retries a failed renewal and reports the cause", async () => {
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
