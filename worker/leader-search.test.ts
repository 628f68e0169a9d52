import { describe, expect, test } from "vitest";
import { LeaderSearch } from "./leader-search.ts";

const createFixedRandom = (fraction: number) => ({ fraction: () => fraction });

/** Returns the addresses of all managers that are dialed at time `now`. */
function getDialedAddresses(leaderSearch: LeaderSearch, now: number): string[] {
  const addresses: string[] = [];
  for (;;) {
    const { dial } = leaderSearch.next(now);
    if (dial === undefined) return addresses;
    addresses.push(dial.address);
  }
}

function searching(known: readonly string[], fraction = 0): LeaderSearch {
  const leaderSearch = new LeaderSearch(known, createFixedRandom(fraction));
  leaderSearch.begin(0);
  return leaderSearch;
}

describe("dial order", () => {
  test("dials the managers one after another until one responds", () => {
    for (const [fraction, order] of [
      [0, ["a", "b", "c"]],
      [0.5, ["b", "c", "a"]],
    ] as const) {
      const leaderSearch = searching(["a", "b", "c"], fraction);
      expect([0, 199, 200, 399, 400, 900].map((now) => getDialedAddresses(leaderSearch, now))).toEqual([
        [order[0]],
        [],
        [order[1]],
        [],
        [order[2]],
        [],
      ]);
    }
  });

  test("delays the first connection attempt by a random fraction of the reconnect window", () => {
    for (const [fraction, from] of [
      [0.25, 50],
      [0.75, 150],
    ] as const) {
      const leaderSearch = new LeaderSearch(["a", "b"], createFixedRandom(fraction));
      leaderSearch.begin(0, 200);
      expect(leaderSearch.next(0)).toEqual({ wakeAt: from });
      expect(getDialedAddresses(leaderSearch, from)).toHaveLength(1);
    }
  });

  test("dials the other managers in random order after losing the leader", () => {
    for (const [draws, first] of [
      [[0.5, 0.3, 0.1], "c"],
      [[0.5, 0.1, 0.3], "b"],
    ] as const) {
      const left: number[] = [];
      const leaderSearch = new LeaderSearch(["a", "b", "c"], { fraction: () => left.shift() ?? 0 });
      leaderSearch.markConnected(0);
      leaderSearch.markFailed("a", 5_000);
      left.push(0, ...draws);
      leaderSearch.begin(5_000);
      expect(getDialedAddresses(leaderSearch, 5_000)).toEqual([first]);
    }
  });

  test("spaces connection attempts further apart when thousands of workers are reconnecting", () => {
    for (const [spreadMs, staggerMs, timeoutMs] of [
      [0, 200, 8_000],
      [300, 200, 8_000],
      [1_000, 500, 8_000],
      [6_000, 3_000, 12_000],
      [15_000, 4_000, 30_000],
    ] as const) {
      const leaderSearch = new LeaderSearch(["a", "b"], createFixedRandom(0));
      leaderSearch.begin(0, spreadMs);
      expect(leaderSearch.next(0).dial).toEqual({ address: "a", timeoutMs });
      expect([staggerMs - 1, staggerMs].map((now) => getDialedAddresses(leaderSearch, now))).toEqual([[], ["b"]]);
    }
  });

  test("tries the next manager immediately after a failed attempt", () => {
    const leaderSearch = searching(["a", "b"]);
    expect(getDialedAddresses(leaderSearch, 0)).toEqual(["a"]);
    leaderSearch.markFailed("a", 3);
    expect(getDialedAddresses(leaderSearch, 3)).toEqual(["b"]);
  });

  test("makes no connection attempt until a manager address is known", () => {
    const leaderSearch = searching([], 0.9);
    expect(leaderSearch.next(0)).toEqual({ wakeAt: Number.POSITIVE_INFINITY });
    leaderSearch.hint("x");
    expect(getDialedAddresses(leaderSearch, 1)).toEqual(["x"]);
  });

  test("tries a confirmed leader first", () => {
    const leaderSearch = new LeaderSearch(["a", "b"], createFixedRandom(0));
    leaderSearch.confirmLeader("b");
    leaderSearch.begin(0);
    expect([0, 1_499, 1_500, 2_000].map((now) => getDialedAddresses(leaderSearch, now))).toEqual([
      ["b"],
      [],
      ["a"],
      [],
    ]);
    leaderSearch.markFailed("b", 2_000);
    expect([2_100, 2_300, 2_500].map((now) => getDialedAddresses(leaderSearch, now))).toEqual([["b"], [], []]);
  });

  test("dials the address in a follower's redirect before any other manager", () => {
    const leaderSearch = searching(["a", "b"]);
    getDialedAddresses(leaderSearch, 0);
    leaderSearch.hint("x");
    leaderSearch.markFailed("a", 5);
    expect(getDialedAddresses(leaderSearch, 5)).toEqual(["x"]);
  });

  test("does not dial a manager twice at the same time", () => {
    const leaderSearch = searching(["a"]);
    getDialedAddresses(leaderSearch, 0);
    leaderSearch.hint("a");
    expect(getDialedAddresses(leaderSearch, 5_000)).toEqual([]);
    leaderSearch.markConnected(5_000);
    leaderSearch.begin(9_000);
    expect(getDialedAddresses(leaderSearch, 9_000)).toEqual([]);
  });

  test("does not loop between two managers that redirect to each other", () => {
    const leaderSearch = searching(["a", "b"]);
    const other = { a: "b", b: "a" } as Readonly<Record<string, string>>;
    let dials = 0;
    for (let now = 0; now < 1_000; now += 1) {
      for (const address of getDialedAddresses(leaderSearch, now)) {
        dials += 1;
        leaderSearch.markFailed(address, now);
        leaderSearch.hint(other[address] ?? "");
      }
    }
    expect(dials).toBeLessThanOrEqual(25);
  });

  test("tries the previous leader last after the session is lost", () => {
    const leaderSearch = searching(["a", "b", "c"]);
    getDialedAddresses(leaderSearch, 0);
    leaderSearch.markConnected(1);
    leaderSearch.markFailed("a", 60_000);
    leaderSearch.begin(60_000);
    expect([0, 200, 400].flatMap((later) => getDialedAddresses(leaderSearch, 60_000 + later))).toEqual(["b", "c", "a"]);
  });

  test("uses the manager list from the leader unless that list is empty", () => {
    const leaderSearch = searching(["a"]);
    leaderSearch.setManagers([]);
    expect(leaderSearch.known).toEqual(["a"]);
    leaderSearch.setManagers(["b", "c"]);
    expect([0, 200, 400].flatMap((now) => getDialedAddresses(leaderSearch, now))).toEqual(["b", "c"]);
  });
});

describe("backoff", () => {
  /** Returns the delays between each failure and the next attempt. */
  function retryDelays(leaderSearch: LeaderSearch, from: number, count: number): number[] {
    let now = from;
    return Array.from({ length: count }, () => {
      leaderSearch.markFailed("a", now);
      const { wakeAt } = leaderSearch.next(now);
      const pause = wakeAt - now;
      now = wakeAt;
      expect(getDialedAddresses(leaderSearch, now)).toEqual(["a"]);
      return pause;
    });
  }

  test("retries quickly during a new leader's reconnect grace period", () => {
    const leaderSearch = searching(["a"], 0.5);
    expect(retryDelays(leaderSearch, 0, 5)).toEqual([100, 200, 300, 300, 300]);
    expect(retryDelays(leaderSearch, 20_000, 2)).toEqual([2_000, 2_000]);
  });

  test("resets the backoff only after a stable session", () => {
    for (const { lasted, pause } of [
      { lasted: 1_999, pause: 2_000 },
      { lasted: 2_000, pause: 100 },
    ]) {
      const leaderSearch = searching(["a"], 0.5);
      retryDelays(leaderSearch, 20_000, 6);
      leaderSearch.markConnected(40_000);
      leaderSearch.begin(40_000 + lasted);
      expect(retryDelays(leaderSearch, 40_000 + lasted, 1)).toEqual([pause]);
    }
  });

  test("increases the timeout for a manager that timed out", () => {
    const leaderSearch = searching(["a"], 0.5);
    const timeouts = [0, 10_000, 40_000, 80_000].map((now) => {
      const { dial } = leaderSearch.next(now);
      leaderSearch.markTimedOut("a", now + (dial?.timeoutMs ?? 0));
      return dial?.timeoutMs;
    });
    expect(timeouts).toEqual([8_000, 16_000, 32_000, 32_000]);
  });
});

/** A simulated host. It takes the time at which it is dialed, and returns its response and the response delay. */
type Host = (now: number) => { readonly afterMs: number; readonly says: "welcome" | { readonly leader?: string } };

/** Runs the search in virtual time, and returns the time at which a manager accepted the session. */
function search(leaderSearch: LeaderSearch, hosts: Readonly<Record<string, Host>>, from: number): number {
  const scheduled: { readonly at: number; readonly happen: () => "welcome" | undefined }[] = [];
  const start = (address: string, timeoutMs: number, now: number): void => {
    const response = hosts[address]?.(now);
    const isInTime = response !== undefined && response.afterMs < timeoutMs;
    const at = now + (isInTime ? response.afterMs : timeoutMs);
    const happen = (): "welcome" | undefined => {
      if (!isInTime) leaderSearch.markTimedOut(address, at);
      else if (response.says === "welcome") return "welcome";
      else {
        leaderSearch.markFailed(address, at);
        if (response.says.leader !== undefined) leaderSearch.hint(response.says.leader);
      }
      return undefined;
    };
    scheduled.push({ at, happen });
  };
  leaderSearch.begin(from);
  for (let now = from; now < from + 3_600_000; ) {
    const { dial, wakeAt } = leaderSearch.next(now);
    if (dial !== undefined) {
      start(dial.address, dial.timeoutMs, now);
      continue;
    }
    scheduled.sort((left, right) => left.at - right.at);
    const first = scheduled[0];
    now = Math.min(wakeAt, first?.at ?? Number.POSITIVE_INFINITY);
    if (first === undefined || first.at > now) continue;
    scheduled.shift();
    if (first.happen() === "welcome") return now;
  }
  throw new Error("never found");
}

describe("when the leader's host disappears", () => {
  const dead: Host = () => ({ afterMs: Number.POSITIVE_INFINITY, says: {} });
  const fractions = [0, 0.1, 0.3, 0.5, 0.7, 0.9, 0.999];
  /** Followers redirect to the old leader until a new leader is elected. Every live manager responds after 20 ms. */
  const createHosts = (electedAt: number): Readonly<Record<string, Host>> => ({
    old: dead,
    follower: (now) => ({ afterMs: 20, says: { leader: now < electedAt ? "old" : "next" } }),
    next: (now) => ({ afterMs: 20, says: now < electedAt ? { leader: "old" } : "welcome" }),
  });

  test.each(fractions)("finds the new leader within 600 ms of the election (random value %d)", (fraction) => {
    for (const electedAt of [0, 300, 1_000, 1_900, 3_700]) {
      for (const order of [
        ["old", "follower", "next"],
        ["next", "old", "follower"],
      ]) {
        const found = search(new LeaderSearch(order, createFixedRandom(fraction)), createHosts(electedAt), 0);
        expect(found - electedAt).toBeLessThanOrEqual(600);
      }
    }
  });

  test.each(fractions)(
    "finds the new leader quickly when the old session has already ended (random value %d)",
    (fraction) => {
      const leaderSearch = new LeaderSearch(["old", "follower", "next"], createFixedRandom(fraction));
      const alone: Host = () => ({ afterMs: 20, says: "welcome" });
      leaderSearch.markConnected(search(leaderSearch, { old: alone, follower: alone, next: alone }, 0));
      for (const address of ["old", "follower", "next"]) leaderSearch.markCanceled(address, 100_000);
      leaderSearch.markFailed("old", 100_000);
      expect(search(leaderSearch, createHosts(101_500), 100_000) - 101_500).toBeLessThanOrEqual(600);
    },
  );

  test("finds the only live manager out of seven within one round of attempts", () => {
    const names = ["d1", "d2", "d3", "d4", "d5", "d6"];
    const hosts: Record<string, Host> = { live: () => ({ afterMs: 20, says: "welcome" }) };
    expect(search(new LeaderSearch([...names, "live"], createFixedRandom(0)), hosts, 0)).toBe(6 * 200 + 20);
  });
});

describe("relayed attempts", () => {
  function redirectedAt(now: number): LeaderSearch {
    const leaderSearch = searching(["a", "b", "c"]);
    expect([0, 200].flatMap((at) => getDialedAddresses(leaderSearch, at))).toEqual(["a", "b"]);
    leaderSearch.markRefused("b", "a", now);
    return leaderSearch;
  }

  test("gives the direct attempt time to succeed", () => {
    expect(getDialedAddresses(redirectedAt(210), 210)).toEqual(["c"]);
  });

  test("dials a silent leader through one follower at a time", () => {
    const leaderSearch = redirectedAt(400);
    expect(getDialedAddresses(leaderSearch, 400)).toEqual(["a via b", "c"]);
    leaderSearch.markRefused("c", "a", 410);
    expect(getDialedAddresses(leaderSearch, 410)).toEqual([]);
    leaderSearch.markRefused("c", "a", 2_400);
    expect(getDialedAddresses(leaderSearch, 2_400)).toContain("a via c");
  });

  test("prefers the direct connection again after a relayed session has ended", () => {
    const leaderSearch = redirectedAt(400);
    getDialedAddresses(leaderSearch, 400);
    for (const address of ["a", "c"]) leaderSearch.markCanceled(address, 450);
    leaderSearch.markFailed("a via b", 9_000, { hasResponded: true });
    leaderSearch.begin(9_000);
    leaderSearch.markRefused("c", "a", 9_010);
    expect(getDialedAddresses(leaderSearch, 9_010)).toEqual(["a"]);
  });
});
