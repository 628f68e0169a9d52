/**
 * Explains a response without log records, if an older leader sent it. Such a leader either streams the logs in Docker's
 * format, which cannot be resumed, or does not have the route.
 */
export function explainOlderLeaderResponse(status: number, errorMessage: unknown): string | undefined {
  const isOlder = status === 200 || errorMessage === "page not found";
  return isOlder ? "the new leader runs an older version of Skein" : undefined;
}
