/** Returns whether the error is a Node.js system error with this code, such as "ENOENT". */
export function hasErrorCode(error: unknown, code: string): boolean {
  return error instanceof Error && "code" in error && error.code === code;
}

/** Returns the message of any thrown value. */
export function getErrorMessage(error: unknown): string {
  // Node.js reports a failure to connect to a host with several addresses as an AggregateError without a message.
  if (error instanceof AggregateError && error.message === "") return error.errors.map(getErrorMessage).join("; ");
  return error instanceof Error ? error.message : String(error);
}
