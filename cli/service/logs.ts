import { StringDecoder } from "node:string_decoder";
import type { Node, Service, Task } from "../../model/api/responses.ts";
import { type Api, ApiFailure, chunksOf } from "../api/client.ts";
import { AwayFailure } from "../api/outage.ts";
import { type Context, command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { present, text, type Values } from "../flag.ts";
import { sinceText } from "../text/since.ts";
import { shortId } from "../text/table.ts";
import { quoted, visibleLine, visibleLog } from "../text/visible.ts";
import { followFrames } from "./follow-logs.ts";
import { type Frame, frameReader, type LogLine, parseLogLine } from "./log-frames.ts";

const flags = {
  details: present("Show extra details that the log driver has"),
  follow: present("Follow log output, across node failures and leader changes", "f"),
  "no-resolve": present("Show ids instead of names"),
  "no-task-ids": present("Leave the task ids out"),
  "no-trunc": present("Show whole task ids"),
  raw: present("Only the lines themselves"),
  since: text("Lines since a time (2026-01-02T13:23:37Z) or for a while (42m)"),
  tail: text('Only so many lines from the end (default "all")', "n"),
  timestamps: present("Show when each line came", "t"),
};

export const logs = command({
  usage: "service logs [OPTIONS] SERVICE|TASK",
  summary: "Show what the tasks print",
  about: "Shows the output of all tasks of a service, or of one task, from whichever nodes they are on.",
  examples: [
    ["skein service logs -f --tail 20 web", "the last lines, and new ones as they come"],
    ["skein service logs --raw web.1 > web.log", "only the lines, of one task by its id or name"],
  ],
  next: "skein service ps NAME shows which tasks there are",
  flags,
  arguments: { min: 1, max: 1 },
  run: async (context, values, [target = ""]) => {
    const { path, isTty, slots } = await sourceOf(context.api, target);
    if (isTty && values.raw !== true) throw new CliFailure("tty service logs only supported with --raw");
    const query = {
      ...(values.details === true || values.raw !== true ? { details: "1" } : {}),
      ...(values.follow === true ? { follow: "1" } : {}),
      ...(values.since === undefined ? {} : { since: sinceText(values.since, context.now()) }),
      ...(values.timestamps === true ? { timestamps: "1" } : {}),
      stderr: "1",
      stdout: "1",
      tail: values.tail ?? "all",
    };
    const printFrame = framePrinter(context, values, slots);
    if (values.follow === true && !isTty) {
      for await (const frame of followFrames(context, path, query)) await printFrame(frame);
      return 0;
    }
    const print = isTty ? rawPrinter(context) : chunkPrinter(printFrame);
    for await (const chunk of chunksOf(await context.api.stream(path, query, context.signal))) await print(chunk);
    return 0;
  },
});

async function sourceOf(api: Api, target: string) {
  const name = encodeURIComponent(target);
  try {
    const service = await api.get<Service>(`/services/${name}`);
    const replicas = service.Spec.Mode.Replicated?.Replicas ?? 0;
    const isTty = service.Spec.TaskTemplate.ContainerSpec.TTY === true;
    return { path: `/services/${name}/logs`, isTty, slots: replicas };
  } catch (error) {
    if (!(error instanceof ApiFailure) || error.status !== 404) throw error;
  }
  try {
    const task = await api.get<Task>(`/tasks/${name}`);
    return { path: `/tasks/${name}/logs`, isTty: task.Spec.ContainerSpec.TTY === true, slots: task.Slot ?? 0 };
  } catch (error) {
    if (!(error instanceof ApiFailure) || error.status !== 404) throw error;
    throw new CliFailure(`no such task or service: ${target}`);
  }
}

function rawPrinter({ terminal }: Context): (chunk: Buffer) => Promise<void> {
  const decoder = new StringDecoder("utf8"); // A character may begin in one chunk and end in the next.
  return async (chunk) => terminal.exact.print(decoder.write(chunk));
}

function framePrinter(context: Context, values: Values<typeof flags>, slots: number): (frame: Frame) => Promise<void> {
  const { terminal } = context;
  const prefix = prefixer(context.api, values, String(slots).length);
  return async (frame) => {
    if (frame.stream === "system") throw new CliFailure(`error from daemon in stream: ${quoted(frame.text)}`);
    const isError = frame.stream === "stderr";
    const isRead = isError ? terminal.isWarned : terminal.isInteractive;
    // The lines of many containers stand below each other: no container may write into another one's lines.
    const show = isRead ? visibleLog : (text: string): string => text;
    const line = values.raw === true ? frame.text : await dressed(frame.text, values, { prefix, show });
    if (isError) terminal.exact.warn(line);
    else terminal.exact.print(line);
  };
}

function chunkPrinter(print: (frame: Frame) => Promise<void>): (chunk: Buffer) => Promise<void> {
  const framesIn = frameReader();
  return async (chunk) => {
    for (const frame of framesIn(chunk)) await print(frame);
  };
}

async function dressed(
  text: string,
  values: Values<typeof flags>,
  { prefix, show }: { prefix: (line: LogLine) => Promise<string>; show: (text: string) => string },
): Promise<string> {
  const line = parseLogLine(text, values.timestamps === true);
  const time = line.timestamp === undefined ? "" : `${line.timestamp} `;
  const details = values.details === true ? `${line.details} ` : "";
  return `${visibleLine(`${time}${await prefix(line)}    | ${details}`)}${show(line.text)}`;
}

/** The prefix `<service>.<slot>.<task>@<node>`. The names for it are asked for once per task. */
function prefixer(api: Api, values: Values<typeof flags>, width: number): (line: LogLine) => Promise<string> {
  const known = new Map<string, string>();
  const isResolved = values["no-resolve"] !== true;
  const nodeName = async (id: string): Promise<string> => {
    const node = isResolved ? await orNothing(api.get<Node>(`/nodes/${id}`)) : undefined;
    return node === undefined ? id : node.Spec.Name || (node.Description.Hostname ?? id);
  };
  const serviceName = async (id: string): Promise<string> =>
    (isResolved ? await orNothing(api.get<Service>(`/services/${id}`)) : undefined)?.Spec.Name ?? id;
  return async (line) => {
    const found = known.get(line.taskId);
    if (found !== undefined) return found;
    const slot = String((await orNothing(api.get<Task>(`/tasks/${line.taskId}`)))?.Slot ?? 0);
    const id = values["no-trunc"] === true ? line.taskId : shortId(line.taskId);
    const name = `${await serviceName(line.serviceId)}.${slot}${values["no-task-ids"] === true ? "" : `.${id}`}`;
    const prefix = `${name}@${await nodeName(line.nodeId)}${" ".repeat(Math.max(0, width - slot.length))}`;
    known.set(line.taskId, prefix);
    return prefix;
  };
}

/** The object, or undefined if it is gone or the managers are unavailable: its log lines are still worth showing. */
async function orNothing<Answer>(asked: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await asked;
  } catch (error) {
    if (error instanceof AwayFailure || (error instanceof ApiFailure && error.status === 404)) return undefined;
    throw error;
  }
}
