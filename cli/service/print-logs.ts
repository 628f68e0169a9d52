import { StringDecoder } from "node:string_decoder";
import { type Api, ApiError, readChunks, UnavailableError } from "../../client/api/api.ts";
import { CliError } from "../../client/error.ts";
import { createFrameReader, type Frame, type LogLine, parseLogLine } from "../../client/service/log-frames.ts";
import { escapeLine, escapeLogText, indentContinuationLines } from "../../client/text/escape.ts";
import { shortId } from "../../client/text/table.ts";
import type { Node, Service, Task } from "../../model/api/responses.ts";
import type { Context } from "../command.ts";
import { boolFlag, type FlagValues, stringFlag, stringListFlag } from "../flag.ts";
import { parseSinceFlag } from "../since.ts";
import { followFrames } from "./follow-logs.ts";

export const logFlags = {
  all: boolFlag("Include the logs of removed tasks and services", "a"),
  grep: stringListFlag("Show only lines that contain this text (not a regular expression)", { placeholder: "string" }),
  "ignore-case": boolFlag("Ignore case with --grep", "i"),
  details: boolFlag("Show extra details provided to logs"),
  follow: boolFlag("Follow log output, even after a node failure or leader change", "f"),
  "no-resolve": boolFlag("Do not map IDs to names"),
  "no-task-ids": boolFlag("Do not include task IDs in output"),
  "no-trunc": boolFlag("Do not truncate task IDs"),
  raw: boolFlag("Print log lines without prefixes"),
  since: stringFlag('Show logs since a timestamp (e.g. "2026-01-02T13:23:37Z") or relative time (e.g. "42m")'),
  tail: stringFlag('Number of lines to show from the end of each task\'s log (default "all")', "n"),
  timestamps: boolFlag("Show timestamps", "t"),
  until: stringFlag('Show logs before a timestamp (e.g. "2026-01-02T13:23:37Z") or relative time (e.g. "42m")'),
};

export type LogValues = FlagValues<typeof logFlags>;

export interface LogSource {
  /** The path of the log route. */
  readonly path: string;
  readonly filter?: Readonly<Record<string, string>>;
  /** Whether the response has no frames. */
  readonly isTty: boolean;
  /** The highest slot number, which sets the width of the prefix. */
  readonly slots: number;
}

/** Returns the query parameters for --grep and --ignore-case. */
export function toSearchQuery(
  { terminal }: Context,
  values: Pick<LogValues, "grep" | "ignore-case">,
): Readonly<Record<string, string>> {
  const grep = values.grep.at(-1);
  if (grep === undefined && values["ignore-case"] === true) throw new CliError("--ignore-case requires --grep");
  if (grep === undefined) return {};
  if (values.grep.length > 1)
    terminal.warn("warning: only the last --grep applies: to search for several strings, pipe the output to grep\n");
  return { grep, ...(values["ignore-case"] === true && { "ignore-case": "1" }) };
}

export async function printLogs(
  context: Context,
  values: LogValues,
  { path, isTty, slots, filter }: LogSource,
): Promise<void> {
  const query = {
    ...filter,
    ...toSearchQuery(context, values),
    ...(values.all === true ? { all: "1" } : {}),
    ...(values.details === true || values.raw !== true ? { details: "1" } : {}),
    ...(values.follow === true ? { follow: "1" } : {}),
    ...(values.since === undefined ? {} : { since: parseSinceFlag(values.since, context.now()) }),
    ...(values.timestamps === true ? { timestamps: "1" } : {}),
    ...(values.until === undefined ? {} : { until: parseSinceFlag(values.until, context.now(), "until") }),
    stderr: "1",
    stdout: "1",
    tail: values.tail ?? "all",
  };
  const printFrames = createFramePrinter(context, values, slots);
  if (values.follow === true && !isTty) {
    for await (const frames of followFrames(context, path, query)) await printFrames(frames);
    return;
  }
  const print = isTty ? createRawPrinter(context) : createChunkPrinter(printFrames);
  for await (const chunk of readChunks(await context.api.stream(path, query, context.signal))) await print(chunk);
}

function createRawPrinter({ terminal }: Context): (chunk: Buffer) => Promise<void> {
  const decoder = new StringDecoder("utf8"); // A multi-byte character may span two chunks.
  return async (chunk) => terminal.exact.print(decoder.write(chunk));
}

type FramePrinter = (frames: Iterable<Frame>) => Promise<void>;

/** Prints consecutive lines of the same stream with one write. */
function createFramePrinter({ api, terminal }: Context, values: LogValues, slots: number): FramePrinter {
  const formatPrefix = createLogPrefixFormatter(api, values, String(slots).length);
  const prefixByTaskId = new Map<string, string>();
  let [pendingText, isError] = ["", false];
  const flush = (): void => {
    if (pendingText !== "") terminal.exact[isError ? "warn" : "print"](pendingText);
    pendingText = "";
  };
  // Output from many containers is interleaved, so escape control characters that could overwrite another container's
  // lines.
  const sanitize = (text: string): string =>
    (isError ? terminal.isStderrInteractive : terminal.isInteractive) ? escapeLogText(text) : text;
  const formatLine = (line: LogLine): string => {
    if (line.taskId === "") return sanitize(line.text); // A warning about the whole request.
    const time = line.timestamp === undefined ? "" : `${escapeLine(line.timestamp)} `;
    const details = values.details === true ? `${escapeLine(line.details)} ` : "";
    return `${time}${prefixByTaskId.get(line.taskId)}${details}${sanitize(line.text)}`;
  };
  return async (frames) => {
    try {
      for (const { stream, text } of frames) {
        if (stream === "system") throw new CliError(`error from daemon in stream: ${indentContinuationLines(text)}`);
        if (isError !== (stream === "stderr")) flush();
        isError = stream === "stderr";
        const line = values.raw === true ? undefined : parseLogLine(text, values.timestamps === true);
        if (line !== undefined && line.taskId !== "" && !prefixByTaskId.has(line.taskId)) {
          flush();
          prefixByTaskId.set(line.taskId, `${escapeLine(await formatPrefix(line))}    | `);
        }
        pendingText += line === undefined ? text : formatLine(line);
      }
    } finally {
      flush();
    }
  };
}

function createChunkPrinter(print: FramePrinter): (chunk: Buffer) => Promise<void> {
  const decodeFrames = createFrameReader();
  return (chunk) => print(decodeFrames(chunk));
}

/** Builds the `<service>.<slot>.<task>@<node>` prefix. */
function createLogPrefixFormatter(api: Api, values: LogValues, width: number): (line: LogLine) => Promise<string> {
  const resolvesNames = values["no-resolve"] !== true;
  const getNodeName = async (id: string): Promise<string> => {
    const node = resolvesNames ? await ignoreUnavailable(api.get<Node>(`/nodes/${id}`)) : undefined;
    return node === undefined ? id : node.Spec.Name || (node.Description.Hostname ?? id);
  };
  const getServiceName = async (id: string): Promise<string> =>
    (resolvesNames ? await ignoreUnavailable(api.get<Service>(`/services/${id}`)) : undefined)?.Spec.Name ?? id;
  const getTaskName = async ({ taskName, taskId, serviceId }: LogLine): Promise<[service: string, slot: string]> => {
    const [, service, slot] = /^(.+)\.([^.]+)$/.exec(taskName ?? "") ?? [];
    if (service !== undefined && slot !== undefined) return [resolvesNames ? service : serviceId, slot];
    const task = await ignoreUnavailable(api.get<Task>(`/tasks/${taskId}`));
    return [
      await getServiceName(serviceId),
      task?.Role === "release" || task?.Role === "run" ? task.Role : String(task?.Slot ?? 0),
    ];
  };
  return async (line) => {
    const [service, slot] = await getTaskName(line);
    const id = values["no-trunc"] === true ? line.taskId : shortId(line.taskId);
    const name = `${service}.${slot}${values["no-task-ids"] === true ? "" : `.${id}`}`;
    return `${name}@${await getNodeName(line.nodeId)}${" ".repeat(Math.max(0, width - slot.length))}`;
  };
}

/**
 * Resolves to undefined if the requested service, task or node was removed, or if the managers are unavailable. The
 * caller can then print the log line without that object's name.
 */
async function ignoreUnavailable<ResponseBody>(request: Promise<ResponseBody>): Promise<ResponseBody | undefined> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof UnavailableError || (error instanceof ApiError && error.status === 404)) return undefined;
    throw error;
  }
}
