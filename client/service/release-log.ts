import { getErrorMessage } from "../../base/error.ts";
import type { Task } from "../../model/api/responses.ts";
import type { ClientContext } from "../context.ts";
import { escapeLine, escapeLogText } from "../text/escape.ts";
import { fetchLogLines } from "./task-output.ts";

const tailLines = 100;
const successTailLines = 10;

/**
 * Prints the last lines of a failed release command's log to stderr. Errors while reading the log are ignored, so that
 * they do not hide the failure.
 */
export async function printReleaseLog(context: ClientContext, service: string, taskId: string): Promise<void> {
  const { terminal } = context;
  try {
    const lines = await fetchLogLines(context, taskId, tailLines);
    if (lines.length === 0) return;
    const heading = lines.length < tailLines ? "Log" : `Last ${tailLines} lines of the log`;
    terminal.warn(`${heading} of the release command of ${escapeLine(service)}:\n`);
    for (const line of lines) terminal.warn(`  | ${escapeLogText(line)}\n`);
  } catch (error) {
    if (context.signal.aborted) throw error;
    terminal.warn(`failed to read the log of the release command: ${escapeLine(getErrorMessage(error))}\n`);
    terminal.warn(`To read the log, run: skein service logs ${escapeLine(taskId)}\n`);
  }
}

/** Prints the last lines of a release command's log if the command has succeeded. A log that is unavailable is no error. */
export async function printReleaseOutput(context: ClientContext, service: string, taskId: string): Promise<void> {
  const { api, terminal, signal } = context;
  const read = async (): Promise<readonly string[]> => {
    const { Status } = await api.get<Task>(`/tasks/${taskId}`);
    return Status.State === "complete" ? fetchLogLines(context, taskId, successTailLines + 1) : [];
  };
  const lines = (await read().catch(() => signal.throwIfAborted())) ?? [];
  if (lines.length > successTailLines)
    terminal.printLine(`${service}: for the earlier output of the release command, run: skein service logs ${taskId}`);
  for (const line of lines.slice(-successTailLines)) terminal.print(`  | ${escapeLogText(line)}\n`);
}
