import { getErrorMessage } from "../../base/error.ts";
import type { Task } from "../../model/api/responses.ts";
import { failureLogLines } from "../../model/shared/failure-log.ts";
import { isUnhealthyError } from "../../model/shared/unhealthy.ts";
import { ApiError, readChunks } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { escapeLine } from "../text/escape.ts";
import { createFrameReader } from "./log-frames.ts";

const timeoutMs = 15_000;
const maxLineLength = 2_000;

/**
 * Formats the last log lines of a failed task, and the output of its failed health check. An error becomes part of the
 * text, so that it does not hide the task's failure.
 */
export async function describeTaskOutput(context: ClientContext, taskId: string): Promise<string> {
  const { api } = context;
  const signal = AbortSignal.any([context.signal, AbortSignal.timeout(timeoutMs)]);
  const describeError = (subject: string) => (error: unknown) => {
    if (context.signal.aborted) throw error;
    const reason = error instanceof ApiError ? error.reason : getErrorMessage(error);
    return `  failed to read ${subject}: ${escapeLine(reason.trim())}\n`;
  };
  const describeHealth = async (): Promise<string> => {
    const { Output } = await api.poll(`/skein/v1/tasks/${taskId}/health`, {}, signal);
    return Output === "" ? "" : `  Health check output:\n${quote(splitLines(Output))}`;
  };
  const describe = async (): Promise<string> => {
    const task = await api.poll<Task>(`/tasks/${taskId}`, {}, signal);
    const lines = await readLines({ api, signal }, task, failureLogLines);
    const log = lines.length === 0 ? "  The task wrote no log lines.\n" : `  Last log lines:\n${quote(lines)}`;
    if (!isUnhealthyError(task.Status.Err)) return log;
    return log + (await describeHealth().catch(describeError("the output of the health check")));
  };
  return describe().catch(describeError(`the log of task ${taskId}`));
}

/** Returns the last lines of a task's log. */
export async function fetchLogLines(
  { api, signal }: ClientContext,
  taskId: string,
  count: number,
): Promise<readonly string[]> {
  const task = await api.get<Task>(`/tasks/${taskId}`);
  return readLines({ api, signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) }, task, count);
}

async function readLines(
  { api, signal }: Pick<ClientContext, "api" | "signal">,
  { ID, Spec, Status }: Task,
  count: number,
): Promise<readonly string[]> {
  if ((Status.ContainerStatus?.ContainerID ?? "") === "") return [];
  const stream = await api.stream(
    `/tasks/${ID}/logs`,
    { stdout: "1", stderr: "1", tail: String(count), mask: "1" },
    signal,
  );
  const [readFrames, decoder] = [createFrameReader(), new TextDecoder()];
  let log = "";
  for await (const chunk of readChunks(stream)) {
    // The output of a container with a TTY is not split into frames.
    if (Spec.ContainerSpec.TTY === true) log += decoder.decode(chunk, { stream: true });
    else for (const { text } of readFrames(chunk)) log += text;
  }
  return log === "" ? [] : splitLines(log);
}

function splitLines(text: string): readonly string[] {
  return text.replace(/\r?\n$/, "").split(/\r?\n/);
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: This character starts a color code.
const colorPattern = /\u001b\[[0-9;]*m/g;

/** The prefix keeps the application's text apart from Skein's own messages. The terminal escapes control characters. */
function quote(lines: readonly string[]): string {
  const shorten = (line: string): string => (line.length > maxLineLength ? `${line.slice(0, maxLineLength)}…` : line);
  return lines.map((line) => `  | ${shorten(line.replace(colorPattern, ""))}\n`).join("");
}
