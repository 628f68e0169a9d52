/**
 * Returns a promise that rejects in the next event loop iteration, so that a caller that retries immediately cannot
 * starve the event loop.
 */
export function rejectLater(error: unknown): Promise<never> {
  return new Promise((_, reject) => {
    setImmediate(() => reject(error));
  });
}
