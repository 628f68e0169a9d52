import { type LogFrame, LogFrameDecoder } from "../../base/docker/log-frames.ts";
import { CliError } from "../error.ts";

const detailsLengthMax = 64 * 1024;
const textDecoder = new TextDecoder("utf-8", { ignoreBOM: true });

export interface Frame {
  readonly stream: LogFrame["stream"];
  readonly text: string;
}

/** Returns a function that takes the next chunk of a log stream and returns the frames that the chunk completes. */
export function frameReader(): (chunk: Buffer) => readonly Frame[] {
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
  /** The details that Skein has not added itself, as "k=v,k=v". */
  readonly details: string;
  /** The text with its line end. */
  readonly text: string;
}

/** Splits a line that was asked for with details into its parts: [timestamp] details text. */
export function parseLogLine(line: string, hasTimestamp: boolean): LogLine {
  const pattern = hasTimestamp ? /^(\S+) (\S*) ([\s\S]*)$/ : /^()(\S*) ([\s\S]*)$/;
  const [, timestamp, details = "", text = ""] = pattern.exec(line) ?? [];
  if (timestamp === undefined) throw new CliError(`invalid context in log message: ${line}`);
  if (details.length > detailsLengthMax) throw new CliError("a log message has too many details");
  const given = new Map(
    details.split(",").map((pair): [string, string] => {
      const [key = "", value = ""] = pair.split("=");
      return [decoded(key), decoded(value)];
    }),
  );
  const own = (name: string): string => {
    const value = given.get(`com.docker.swarm.${name}`) ?? "";
    given.delete(`com.docker.swarm.${name}`);
    return value;
  };
  const ids = { nodeId: own("node.id"), serviceId: own("service.id"), taskId: own("task.id") };
  const others = [...given].filter(([key]) => key !== "").map(([key, value]) => `${key}=${value}`);
  return { timestamp: hasTimestamp ? timestamp : undefined, ...ids, details: others.toSorted().join(","), text };
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // Some log drivers do not encode it.
  }
}
