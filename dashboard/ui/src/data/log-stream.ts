import { concatBytes } from "../../../../base/bytes.ts";
import { LogFrameDecoder } from "../../../../base/docker/log-frames.ts";
import { toResponseError } from "./api.ts";
import { getAuthHeaders } from "./session.ts";

export interface LogLine {
  readonly key: number;
  readonly task: string;
  /** The task's name, such as "web.1", or "" if the route sends no names. */
  readonly name: string;
  readonly stream: "stdout" | "stderr";
  /** The timestamp in RFC 3339 format. */
  readonly at: string;
  readonly text: string;
  /** Whether the line is a warning from a manager. Its timestamp comes from the manager's clock. */
  readonly isWarning: boolean;
  /** Whether the line resolves the previous warning about the same node. */
  readonly isResumed: boolean;
  readonly node: string;
}

/**
 * A full-screen terminal application may never end its line, so long lines are split instead of buffered without limit.
 */
const maxLineBytes = 64 * 1024;
let linesRead = 0;

export interface LogQuery {
  /** The API path of a stack, service or task, without a prefix. */
  readonly path: string;
  /** For a stack, the name of the only service to include. */
  readonly service?: string;
  /** The nodes send only the lines that contain this text. */
  readonly search?: string;
  readonly includesRemoved?: boolean;
  /** Replaces the task's secrets with `***`. That needs a task that is still in the task history. */
  readonly masksSecrets?: boolean;
  /** In milliseconds since the epoch. */
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  /** "stdout" or "stderr" selects one stream. Any other value selects both. */
  readonly stream: string;
  readonly follow: boolean;
  /** The number of lines per task. */
  readonly tail: number | "all";
}

/** Streams logs. Each line contains a timestamp, details such as the task ID, and the text. */
export async function* readLogs(query: LogQuery, signal: AbortSignal): AsyncGenerator<readonly LogLine[]> {
  const { since, until, stream, follow, tail } = query;
  const params = new URLSearchParams({
    stdout: String(stream !== "stderr"),
    stderr: String(stream !== "stdout"),
    follow: String(follow),
    timestamps: "1",
    details: "1",
    tail: String(tail),
    ...(query.masksSecrets === true && { mask: "1" }),
    ...(since !== undefined && { since: (since / 1_000).toFixed(3) }),
    ...(until !== undefined && { until: (until / 1_000).toFixed(3) }),
  });
  const response = await requestLogs(query, params, signal);
  if (!response.ok || response.body === null) throw await toResponseError(response);
  const hasFrames = !(response.headers.get("content-type") ?? "").includes("raw-stream");
  const reader = response.body.getReader();
  const decode = hasFrames ? createFrameReader() : createLineReader();
  const toLines = (frames: readonly Frame[]): readonly LogLine[] =>
    frames.map((frame) => ({ ...parseLine(frame), key: linesRead++ }));
  for (let part = await reader.read(); !part.done; part = await reader.read()) yield toLines(decode(part.value));
  // The last line of a terminal's output may have no line break.
  if (!hasFrames) yield toLines(decode(Uint8Array.of(10)).filter(({ text }) => text !== ""));
}

export function compareByTime(left: Pick<LogLine, "at">, right: Pick<LogLine, "at">): number {
  return Number(left.at > right.at) - Number(left.at < right.at);
}

/**
 * Whether the line is a manager's message about missing logs. Such a message is either a warning or an error, and
 * errors have no timestamp.
 */
export function isManagerMessage({ at, isWarning }: LogLine): boolean {
  return isWarning || at === "";
}

export function containsText({ text }: LogLine, search: string): boolean {
  return text.toLowerCase().includes(search.toLowerCase());
}

interface Frame {
  readonly stream: LogLine["stream"];
  readonly text: string;
}

interface Frames {
  readonly frames: readonly Frame[];
  readonly used: number;
}

const decoder = new TextDecoder();

function createFrameReader(): (chunk: Uint8Array) => readonly Frame[] {
  const frames = new LogFrameDecoder({
    createError: () => new Error("The log stream is not in Docker's multiplexed format."),
  });
  return (chunk) =>
    frames.push(chunk).map(({ stream, payload }) => ({
      stream: stream === "stderr" ? stream : "stdout",
      text: decoder.decode(payload),
    }));
}

function createLineReader(): (chunk: Uint8Array) => readonly Frame[] {
  let rest: Uint8Array = new Uint8Array();
  return (chunk) => {
    const bytes = concatBytes([rest, chunk]);
    const { frames, used } = splitLines(bytes);
    rest = bytes.slice(used);
    return frames;
  };
}

function splitLines(bytes: Uint8Array): Frames {
  const used = bytes.lastIndexOf(10) + 1;
  if (used === 0 && bytes.length > maxLineBytes) {
    // Split the line before its last UTF-8 character, because that character may be incomplete.
    const end = Math.max(
      bytes.findLastIndex((byte) => byte >> 6 !== 0b10),
      maxLineBytes - 4,
    );
    return { frames: [{ stream: "stdout", text: decoder.decode(bytes.subarray(0, end)) }], used: end };
  }
  const lines = decoder.decode(bytes.subarray(0, used)).split("\n").slice(0, -1);
  return { frames: lines.map((text) => ({ stream: "stdout", text })), used };
}

/** Terminal control sequences, such as colors. They are removed because the dashboard shows plain text. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: These characters start the control sequences.
const controlSequences = /\u001b\[[0-9;?]*[A-Za-z]|\u001b\][^\u0007]*\u0007|[\u0000-\u0008\u000b-\u001f\u007f]/g;

function parseLine({ stream, text }: Frame): Omit<LogLine, "key"> {
  const [, at = "", details = "", message = text] = /^(\S+T\S+) (\S*) ?(.*)$/s.exec(text) ?? [];
  const task = /com\.docker\.swarm\.task\.id=(\w+)/.exec(details)?.[1] ?? "";
  return {
    stream,
    task,
    name: /skein\.task=([\w.-]+)/.exec(details)?.[1] ?? "",
    node: /com\.docker\.swarm\.node\.id=(\w+)/.exec(details)?.[1] ?? "",
    at,
    isWarning: details.includes("skein.warning=true"),
    isResumed: details.includes("skein.resumed=true"),
    text: message.replace(controlSequences, "").trimEnd(),
  };
}

/** Docker's route has no search, stack logs or logs of removed tasks. */
function requestLogs(query: LogQuery, params: URLSearchParams, signal: AbortSignal): Promise<Response> {
  const { path, service = "", search = "", includesRemoved = false } = query;
  const more = new URLSearchParams({
    services: service,
    grep: search,
    "ignore-case": "1",
    all: String(includesRemoved),
  });
  const needsSkeinRoute = includesRemoved || path.startsWith("/stacks/") || search !== "";
  const url = needsSkeinRoute ? `/skein/v1${path}/logs?${params}&${more}` : `${path}/logs?${params}`;
  return fetch(`/api${url}`, { signal, headers: getAuthHeaders() });
}
