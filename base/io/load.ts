/**
 * Returns a function that measures event loop utilization. Each call reports the utilization since the previous call.
 */
export function createLoadMeter(): () => number {
  let before = performance.eventLoopUtilization();
  return () => {
    const { utilization } = performance.eventLoopUtilization(before);
    before = performance.eventLoopUtilization();
    return utilization;
  };
}
