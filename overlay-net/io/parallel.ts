/**
 * Runs the job for each item, with at most `limit` jobs at a time. If any job fails, rejects with the first failure
 * after all jobs have finished.
 */
export async function runInParallel<Item>(
  items: readonly Item[],
  limit: number,
  job: (item: Item) => Promise<void>,
): Promise<void> {
  const queue = items.values();
  const failures: unknown[] = [];
  const worker = async (): Promise<void> => {
    for (const item of queue) await job(item).catch((error: unknown) => failures.push(error));
  };
  await Promise.all(Array.from({ length: Math.min(limit, items.length) }, worker));
  if (failures.length > 0) throw failures[0];
}

/** Waits until all promises have settled, then rejects with the first failure, if any. */
export async function awaitAll(promises: readonly Promise<unknown>[]): Promise<void> {
  const results = await Promise.allSettled(promises);
  const firstRejection = results.find((result) => result.status === "rejected");
  if (firstRejection !== undefined) throw firstRejection.reason;
}
