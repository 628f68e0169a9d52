/** Docker's error for a task that was stopped because its health check failed. */
export const unhealthyError = "dockerexec: unhealthy container";

export function isUnhealthyError(error: string | undefined): boolean {
  return error?.includes(unhealthyError) === true;
}
