import { wait } from "../../base/io/wait.ts";
import { CliError } from "../../client/error.ts";
import { alignColumns } from "../../client/text/table.ts";
import { type Progress, type WaitTimer, waitFor } from "../../client/wait.ts";
import type { Context } from "../command.ts";
import { boolFlag } from "../flag.ts";

export const dryRunFlag = boolFlag("Run the checks and print the plan without making changes");

/** The output and the clock of a `skein machine` command. */
export interface Session extends Pick<Context, "now" | "signal"> {
  /** Prints one line. */
  readonly log: (line: string) => void;
  readonly sleep: (ms: number) => Promise<void>;
}

export function createSession({ terminal, now, signal }: Context): Session {
  return { now, signal, log: (line) => terminal.printLine(line), sleep: (ms) => wait(ms, signal) };
}

/** Prints rows whose columns are separated by tabs. */
export function printTable(session: Session, rows: readonly string[]): void {
  for (const line of alignColumns(rows).trimEnd().split("\n")) session.log(line);
}

const pollMs = 1_000;
const progressReportDelayMs = 10_000;

/**
 * Polls until `findObstacle` returns undefined. A CliError does not stop the polling, because hosts and managers
 * restart during the wait. `goal` completes the message "waiting for …".
 */
export async function waitUntil(
  session: Session,
  goal: string,
  timeoutMs: number,
  findObstacle: () => Promise<string | undefined>,
): Promise<void> {
  let obstacle: string | undefined;
  const poll = async (timer: WaitTimer): Promise<Progress<void>> => {
    obstacle = await findObstacle().catch(getCliMessage);
    if (obstacle === undefined) return { done: { result: undefined } };
    const elapsedMs = timer.getElapsedMs();
    // After the timeout, the error reports the obstacle instead.
    const shouldReport = elapsedMs >= progressReportDelayMs && elapsedMs < timeoutMs;
    return shouldReport ? { lines: [`Waiting for ${goal}: ${obstacle}`] } : {};
  };
  const onExpiry = (): never => {
    throw new CliError(`timed out waiting for ${goal}: ${obstacle}`);
  };
  await waitFor(session, poll, { intervalMs: pollMs, log: session.log, timeout: { ms: timeoutMs, onExpiry } });
}

/** Returns the message of a CliError, and rethrows any other error. */
export function getCliMessage(error: unknown): string {
  if (error instanceof CliError) return error.message;
  throw error;
}

/**
 * Runs `action` for all items in parallel, and waits for all calls to finish. If any call failed, throws a single error
 * that lists every failure.
 */
export async function runForAllItems<Item>(
  items: readonly Item[],
  action: (item: Item) => Promise<unknown>,
): Promise<void> {
  const results = await Promise.all(items.map((item) => action(item).then(() => [], getCliMessage)));
  const failures = results.flat();
  if (failures.length > 0) throw new CliError(failures.join("\n"));
}

/** Runs `work`, and appends a hint to any CliError that it throws. */
export async function runWithErrorHint<Result>(
  getHint: (error: unknown) => string,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    throw new CliError(`${getCliMessage(error)}\n\n${getHint(error)}`);
  }
}
