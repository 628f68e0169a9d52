import { getEndTime, type Operation } from "./operation.ts";

export type SearchResult = "linearizable" | "violation" | "undecided";

/**
 * Searches for a valid order of the operations. This works for any key, even with duplicate values or a mix of writes
 * and appends.
 *
 * The search walks through the history. It tracks every possible state of the key, and which unfinished operations have
 * already taken effect. This is Lowe's variant of the Wing and Gong algorithm: operations take effect as late as
 * possible, and equal configurations are merged. Operations with an unknown outcome never finish and make the search
 * expensive, so it stops after `maxStates` configurations.
 */
export function searchOrder(operations: readonly Operation[], options: { readonly maxStates: number }): SearchResult {
  const relevant = operations.filter((item) => item.kind !== "read" || item.return !== undefined);
  const open = new Set<number>();
  let configurations: readonly Configuration[] = [{ state: "", done: [] }];
  let budget = options.maxStates;
  for (const { at, begins } of listEvents(relevant)) {
    if (begins) {
      open.add(at);
      continue;
    }
    const reached = completeOperation(at, { operations: relevant, open, configurations, budget });
    if (reached === undefined) return "undecided";
    if (reached.length === 0) return "violation";
    budget -= reached.length;
    open.delete(at);
    configurations = reached;
  }
  return "linearizable";
}

interface Configuration {
  readonly state: string;
  /** The indexes of the unfinished operations that have already taken effect, in ascending order. */
  readonly done: readonly number[];
}

interface SearchContext {
  readonly operations: readonly Operation[];
  readonly open: ReadonlySet<number>;
  readonly configurations: readonly Configuration[];
  readonly budget: number;
}

/**
 * Returns all search configurations in which the operation `ending` has taken effect. That operation is removed from
 * each configuration's `done` list. Returns undefined if the search limit is reached.
 */
function completeOperation(ending: number, context: SearchContext): readonly Configuration[] | undefined {
  const results = new Map<string, Configuration>();
  const seen = new Set<string>();
  const waiting = [...context.configurations];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    if (next.done.includes(ending)) {
      const without = { state: next.state, done: next.done.filter((at) => at !== ending) };
      results.set(toKey(without), without);
      continue;
    }
    for (const at of context.open) {
      const operation = context.operations[at];
      if (operation === undefined || next.done.includes(at)) continue;
      const state = stateAfter(next.state, operation);
      if (state === undefined) continue;
      const reached = { state, done: [...next.done, at].sort((left, right) => left - right) };
      const name = toKey(reached);
      if (seen.has(name)) continue;
      if (seen.size >= context.budget) return undefined;
      seen.add(name);
      waiting.push(reached);
    }
  }
  return [...results.values()];
}

/**
 * Returns the key's value after the operation. Returns undefined if the operation is a read whose result does not match
 * `state`.
 */
function stateAfter(state: string, operation: Operation): string | undefined {
  switch (operation.kind) {
    case "write":
      return operation.value;
    case "append":
      return state === "" ? operation.value : `${state},${operation.value}`;
    case "read":
      return operation.result === state ? state : undefined;
  }
}

function toKey({ state, done }: Configuration): string {
  return `${done.join(" ")}|${state}`;
}

interface Event {
  readonly time: number;
  readonly at: number;
  readonly begins: boolean;
}

/**
 * Lists the calls and returns in time order. At equal times, calls sort before returns, because such operations count
 * as concurrent.
 */
function listEvents(operations: readonly Operation[]): readonly Event[] {
  const begins = operations.map((item, at): Event => ({ time: item.call, at, begins: true }));
  const ends = operations
    .map((item, at): Event => ({ time: getEndTime(item), at, begins: false }))
    .filter(({ time }) => Number.isFinite(time));
  return [...begins, ...ends].sort(
    (left, right) => left.time - right.time || Number(right.begins) - Number(left.begins) || left.at - right.at,
  );
}
