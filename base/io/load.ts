/**
 * Returns a function that measures event loop utilization. Each call reports the utilization since the previous call.
 */
export function createLoadMeter(): () => number {
  let previousUtilization = performance.eventLoopUtilization();
  return () => {
    const { utilization } = performance.eventLoopUtilization(previousUtilization);
    previousUtilization = performance.eventLoopUtilization();
    return utilization;
  };
}
