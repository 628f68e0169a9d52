/**
 * Rejects if `work` exceeds the timeout. This does not cancel `work`, so use this function only at the end of a run.
 */
export async function withDeadline<Result>(seconds: number, work: Promise<Result>): Promise<Result> {
  const { promise: timedOut, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => reject(new Error(`timed out after ${seconds.toFixed(0)} s`)), seconds * 1000);
  try {
    return await Promise.race([work, timedOut]);
  } finally {
    clearTimeout(timer);
  }
}
