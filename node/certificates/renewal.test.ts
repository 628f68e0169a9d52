import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { realClock, realRandom } from "../../base/io/real.ts";
import { createLogger } from "../log.ts";
import type { Identity } from "../state/identity.ts";
import { workerIdentity } from "../test/worker-identity.ts";
import { RenewalScheduler } from "./renewal.ts";

/* Tests when a node requests a new certificate, using fake timers. */

const hourMs = 3_600_000;
let identity: Identity;
let requests: string[];
let respond: () => void;
let renewal: RenewalScheduler;
let stop: AbortController;

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date", "performance"] });
  identity = { ...(await workerIdentity()), root: "first" };
  requests = [];
  respond = () => undefined;
  stop = new AbortController();
  renewal = new RenewalScheduler({
    identity: () => identity,
    renew: async () => {
      requests.push(identity.root);
      respond();
    },
    detectClockSkew: () => Promise.resolve(undefined),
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

const issueWithRoot = (root: string) => () => {
  identity = { ...identity, root };
};

test("sends no request while the certificate is not due for renewal", async () => {
  renewal.setTrustedRoots({ roots: "first", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(24 * hourMs);
  expect(requests).toEqual([]);
});

test("renews the certificate within the rotation window after the root CA changes", async () => {
  respond = issueWithRoot("second");
  renewal.setTrustedRoots({ roots: "second", spreadMs: 60_000 });
  await vi.advanceTimersByTimeAsync(29_000);
  expect(requests).toEqual([]);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(requests).toEqual(["first"]);
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(requests).toEqual(["first"]);
});

test("renews again when the root CAs change during a request", async () => {
  respond = () => {
    respond = issueWithRoot("third");
    renewal.setTrustedRoots({ roots: "third", spreadMs: 0 });
    identity = { ...identity, root: "second" };
  };
  renewal.setTrustedRoots({ roots: "second", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(requests).toEqual(["first", "second"]);
  expect(identity.root).toBe("third");
});

test("prefers the leader's root CAs to outdated root CAs from a lagging manager", async () => {
  respond = issueWithRoot("second");
  renewal.setTrustedRoots({ roots: "outdated", spreadMs: 0 });
  await vi.advanceTimersByTimeAsync(hourMs);
  expect(requests).toEqual(["first"]);
});

test("does not renew again when a manager rejects a newly issued certificate", async () => {
  renewal.onCertificateRejected();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(requests).toHaveLength(1);
  renewal.onCertificateRejected();
  await vi.advanceTimersByTimeAsync(30_000);
  expect(requests).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(60_000);
  renewal.onCertificateRejected();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(requests).toHaveLength(2);
});

test("retries a failed renewal and reports the cause", async () => {
  respond = () => {
    throw new Error("no manager responded");
  };
  renewal.onCertificateRejected();
  await vi.advanceTimersByTimeAsync(100);
  expect(renewal.lastError).toBe("no manager responded");
  await vi.advanceTimersByTimeAsync(16_000);
  expect(requests).toHaveLength(3);
  respond = issueWithRoot("first");
  await vi.advanceTimersByTimeAsync(60_000);
  expect(renewal.lastError).toBeUndefined();
  expect(requests).toHaveLength(4);
});

test("postpones a scheduled renewal by a day when a jump of the clock makes it due", async () => {
  vi.setSystemTime(Date.now() + 70 * 24 * hourMs);
  await vi.advanceTimersByTimeAsync(23 * hourMs);
  expect(requests).toEqual([]);
  await vi.advanceTimersByTimeAsync(hourMs + 10_000);
  expect(requests).not.toEqual([]);
});

test.each([730, -730])("renews the certificate at once when the clock jumps by %i days", async (days) => {
  await vi.advanceTimersByTimeAsync(60_000);
  vi.setSystemTime(Date.now() + days * 24 * hourMs);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(requests).not.toEqual([]);
});
