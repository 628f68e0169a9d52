import { type LogFrame, LogFrameDecoder } from "../../base/docker/log-frames.ts";
import { CliError } from "../error.ts";

const maxDetailsLength = 64 * 1024;
const textDecoder = new TextDecoder("utf-8", { ignoreBOM: true });

export interface Frame {
  readonly stream: LogFrame["stream"];
  readonly text: string;
}

/**
 * Returns a function that parses a log stream chunk by chunk. Each call returns the frames that have become complete.
 */
export function createFrameReader(): (chunk: Uint8Array) => readonly Frame[] {
  const frames = new LogFrameDecoder({
    createError: () => new CliError("the log stream is not in Docker's multiplexed format"),
  });
  return (chunk) => frames.push(chunk).map(({ stream, payload }) => ({ stream, text: textDecoder.decode(payload) }));
}

export interface LogLine {
  readonly timestamp: string | undefined;
  readonly nodeId: string;
  readonly taskId: string;
  readonly serviceId: string;
  /** Such as "web.1". Only Skein's own log routes send the name. */
  readonly taskName: string | undefined;
  /** The log details as "k=v,k=v", excluding the swarm IDs. */
  readonly details: string;
  /** The log text, including its newline. */
  readonly text: string;
}

type LogDetails = Omit<LogLine, "timestamp" | "text">;

/** All lines of a task have the same details, which take far longer to parse than the rest of the line. */
const parsedDetails = new Map<string, LogDetails>();
const maxParsedDetails = 1_000;
/** Comparing with the previous line is faster than hashing the details. */
let previous: { readonly encoded: string; readonly parsed: LogDetails } | undefined;

/** Parses a log line in the format "[timestamp] details text". */
export function parseLogLine(line: string, hasTimestamp: boolean): LogLine {
  const start = hasTimestamp ? line.indexOf(" ") + 1 : 0;
  const end = line.indexOf(" ", start);
  const timestamp = hasTimestamp ? line.slice(0, start - 1) : undefined;
  if (end === -1 || (timestamp !== undefined && !/^\S+$/.test(timestamp))) throw createContextError(line);
  const encoded = line.slice(start, end);
  let parsed = encoded === previous?.encoded ? previous.parsed : parsedDetails.get(encoded);
  if (parsed === undefined) {
    if (/\s/.test(encoded)) throw createContextError(line);
    if (parsedDetails.size >= maxParsedDetails) parsedDetails.clear();
    parsed = parseDetails(encoded);
    parsedDetails.set(encoded, parsed);
  }
  if (parsed !== previous?.parsed) previous = { encoded, parsed };
  const { nodeId, serviceId, taskId, taskName, details } = parsed;
  return { timestamp, nodeId, serviceId, taskId, taskName, details, text: line.slice(end + 1) };
}

function createContextError(line: string): CliError {
  return new CliError(`invalid context in log message: ${line}`);
}

function parseDetails(details: string): LogDetails {
  if (details.length > maxDetailsLength) throw new CliError("invalid log message: the details are too long");
  const detailsByKey = new Map(
    details.split(",").map((pair): [string, string] => {
      const [key = "", value = ""] = pair.split("=");
      return [decodeDetail(key), decodeDetail(value)];
    }),
  );
  const takeSwarmId = (name: string): string => {
    const value = detailsByKey.get(`com.docker.swarm.${name}`) ?? "";
    detailsByKey.delete(`com.docker.swarm.${name}`);
    return value;
  };
  const ids = { nodeId: takeSwarmId("node.id"), serviceId: takeSwarmId("service.id"), taskId: takeSwarmId("task.id") };
  const taskName = detailsByKey.get("skein.task");
  detailsByKey.delete("skein.task");
  const otherDetails = [...detailsByKey].filter(([key]) => key !== "").map(([key, value]) => `${key}=${value}`);
  return { ...ids, taskName, details: otherDetails.toSorted().join(",") };
}

function decodeDetail(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // Some log drivers do not URL-encode details.
  }
}
