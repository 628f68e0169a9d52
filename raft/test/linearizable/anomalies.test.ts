import { expect, test } from "vitest";
import { Random } from "../random.ts";
import { checkHistory } from "./check-history.ts";
import { generateValidHistory } from "./correct-store.ts";
import type { Operation } from "./operation.ts";
import { searchOrder } from "./search.ts";

function correct(seed: number, operations: number): readonly Operation[] {
  const random = new Random(seed);
  return generateValidHistory({
    random,
    clients: 10,
    operations,
    registers: ["r1", "r2"],
    lists: ["l1", "l2"],
    unknown: 0.1,
  });
}

test("accepts the history of a correct store", () => {
  for (let seed = 1; seed <= 200; seed += 1) {
    expect({ seed, ...checkHistory(correct(seed, 300)) }).toEqual({ seed, kind: "linearizable" });
  }
});

test("checks a large history", () => {
  expect(checkHistory(correct(1, 20_000))).toEqual({ kind: "linearizable" });
});

test("accepts the history of a correct store when using the exhaustive search", () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const random = new Random(seed);
    const settings = { random, clients: 4, operations: 60, unknown: 0.03 };
    const history = generateValidHistory({ ...settings, registers: ["r"], lists: [] });
    expect(searchOrder(history, { maxStates: 100_000 })).toBe("linearizable");
    expect(searchOrder(staleRead(history), { maxStates: 100_000 })).toBe("violation");
  }
});

type AnomalyInjector = (history: readonly Operation[]) => readonly Operation[];

test.each<[string, AnomalyInjector]>([
  ["stale read", staleRead],
  ["lost update", lostUpdate],
  ["read from the future", futureRead],
  ["lost append", lostAppend],
  ["reordered append", reorderedAppend],
  ["duplicated append", duplicatedAppend],
])("detects an injected anomaly: %s", (_name, inject) => {
  for (let seed = 1; seed <= 100; seed += 1) {
    const history = inject(correct(seed, 300));
    expect({ seed, kind: checkHistory(history).kind }).toEqual({ seed, kind: "violation" });
  }
});

/** Changes a read so that it returns an old value, although a newer value was written before the read started. */
function staleRead(history: readonly Operation[]): readonly Operation[] {
  for (const read of history.filter((item) => item.kind === "read" && item.key.startsWith("r")).toReversed()) {
    const writes = history.filter((item) => item.key === read.key && item.kind === "write" && ended(item) < read.call);
    const pair = writes.flatMap((old) => writes.filter((young) => ended(old) < young.call).map(() => old));
    const old = pair[0];
    if (read.return !== undefined && old !== undefined) return replaceOperation(history, read, { result: old.value });
  }
  throw new Error("no read came after two writes");
}

/** Adds an acknowledged write to a register, and a later read that still returns the previous value. */
function lostUpdate(history: readonly Operation[]): readonly Operation[] {
  const at = 1 + Math.max(...history.map((item) => Math.max(item.call, item.return ?? 0)));
  const common = { client: 99, key: "r1" };
  return [
    ...history,
    { ...common, kind: "write", value: "kept", call: at, return: at + 1 },
    { ...common, kind: "write", value: "lost", call: at + 2, return: at + 3 },
    { ...common, kind: "read", value: "", result: "kept", call: at + 4, return: at + 5 },
  ];
}

function futureRead(history: readonly Operation[]): readonly Operation[] {
  const write = history.findLast((item) => item.kind === "write");
  const read = history.find((item) => item.kind === "read" && item.key === write?.key && item.return !== undefined);
  if (write === undefined || read === undefined) throw new Error("no write after a read");
  return replaceOperation(history, read, { result: write.value });
}

/** Removes an acknowledged append from the results of all reads. */
function lostAppend(history: readonly Operation[]): readonly Operation[] {
  const append = history.find((item) => item.kind === "append" && item.return !== undefined);
  return rewritten(history, append?.key, (items) => items.filter((item) => item !== append?.value));
}

function reorderedAppend(history: readonly Operation[]): readonly Operation[] {
  const first = history.find((item) => item.kind === "append" && item.return !== undefined);
  const later = (item: Operation): boolean =>
    item.kind === "append" && item.key === first?.key && item.call > ended(first);
  const second = history.find((item) => later(item) && item.return !== undefined);
  const swap = new Map([
    [first?.value, second?.value],
    [second?.value, first?.value],
  ]);
  return rewritten(history, first?.key, (items) => items.map((item) => swap.get(item) ?? item));
}

function duplicatedAppend(history: readonly Operation[]): readonly Operation[] {
  const read = history.findLast((item) => item.kind === "read" && item.key === "l1" && item.return !== undefined);
  if (read === undefined) throw new Error("l1 was never read");
  const [first = "", ...rest] = (read.result ?? "").split(",");
  return replaceOperation(history, read, { result: [first, ...rest, first].join(",") });
}

function rewritten(
  history: readonly Operation[],
  key: string | undefined,
  rewrite: (items: readonly string[]) => readonly string[],
): readonly Operation[] {
  return history.map((item) => {
    if (item.kind !== "read" || item.key !== key || item.result === undefined) return item;
    return { ...item, result: rewrite(item.result.split(",")).join(",") };
  });
}

function replaceOperation(history: readonly Operation[], one: Operation, to: Partial<Operation>): readonly Operation[] {
  return history.map((item) => (item === one ? { ...item, ...to } : item));
}

function ended(operation: Operation): number {
  return operation.return ?? Number.POSITIVE_INFINITY;
}
