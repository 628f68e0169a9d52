/**
 * A long computation that can be paused at each `yield`. It performs no I/O, and its result does not depend on whether
 * it was paused. `runInSlices` runs it without blocking the event loop.
 */
export type Pausable<Result> = Generator<void, Result, void>;

/** Runs the computation without pauses. */
export function complete<Result>(work: Pausable<Result>): Result {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Throws the signal's reason instead of starting or resuming the computation after the signal has aborted. */
export function* stopOnAbort<Result>(work: Pausable<Result>, signal: AbortSignal | undefined): Pausable<Result> {
  for (;;) {
    signal?.throwIfAborted();
    const step = work.next();
    if (step.done === true) return step.value;
    yield;
  }
}

/** Like `Array.map`, but can be paused after each item. */
export function* mapPausably<Item, Result>(items: Iterable<Item>, map: (item: Item) => Result): Pausable<Result[]> {
  const results: Result[] = [];
  for (const item of items) {
    results.push(map(item));
    yield;
  }
  return results;
}

/** Like `Array.flatMap`, but can be paused after each item. */
export function* flatMapPausably<Item, Result>(
  items: Iterable<Item>,
  map: (item: Item) => readonly Result[],
): Pausable<Result[]> {
  return (yield* mapPausably(items, map)).flat();
}

/** Like `Array.filter`, but can be paused after each item. */
export function filterPausably<Item>(items: Iterable<Item>, isKept: (item: Item) => boolean): Pausable<Item[]> {
  return flatMapPausably(items, (item) => (isKept(item) ? [item] : []));
}
