import type { TaskId } from "../../../model/shared/id.ts";
import type { TimestampedLogLine } from "../../../model/shared/log-position.ts";
import type { LogOrigin, LogRecord } from "../backend.ts";
import type { Call } from "../call.ts";
import { parseLenientBoolean } from "../http/query.ts";

export interface LogFormat {
  /** Whether each line is framed with a header that identifies its stream. TTY output is not framed. */
  readonly framed: boolean;
  readonly timestamps: boolean;
  readonly details: boolean;
}

const streams = { stdout: 1, stderr: 2, error: 3 } as const;

export function getLogFormat({ query }: Call, isTerminal: boolean): LogFormat {
  return {
    framed: !isTerminal,
    timestamps: parseLenientBoolean(query, "timestamps"),
    details: parseLenientBoolean(query, "details"),
  };
}

/** Returns the response headers. From API 1.42 on, the content type indicates whether the stream is framed. */
export function getLogHeaders({ minor }: Call, { framed }: LogFormat): Readonly<Record<string, string>> {
  return { "content-type": `application/vnd.docker.${framed && minor >= 42 ? "multiplexed-stream" : "raw-stream"}` };
}

interface Frame {
  readonly stream: number;
  /** Only ASCII characters. */
  readonly prefix: string;
  readonly text: Uint8Array;
}

/** Encodes log records in Docker's log stream format: timestamp, details, text. Skips internal records. */
export function convertLog(records: readonly LogRecord[], format: LogFormat): Uint8Array {
  const frames: Frame[] = [];
  const addLine = ({ stream, timestamp, text }: TimestampedLogLine, details: string): void => {
    const prefix = `${format.timestamps ? `${timestamp} ` : ""}${format.details ? details : ""}`;
    frames.push({ stream: streams[stream], prefix, text });
  };
  const detailsByTask = new Map<TaskId, string>();
  for (const record of records) {
    if (record.kind === "line") {
      let details = detailsByTask.get(record.taskId);
      if (details === undefined) {
        details = `${formatDetails(record)}${record.name ? `,skein.task=${encodeURIComponent(record.name)}` : ""} `;
        detailsByTask.set(record.taskId, details);
      }
      addLine(record, details);
    } else if (record.kind === "warning") {
      // Docker's log stream has no frame type for warnings, so send the warning as a line on stderr.
      const timestamp = new Date(record.at).toISOString().replace("Z", "000000Z");
      const text = Buffer.from(`skein: warning: ${record.message}\n`);
      const details = `${formatDetails(record)}${record.isResumed ? ",skein.resumed=true" : ""},skein.warning=true `;
      addLine({ stream: "stderr", timestamp, text }, details);
    } else if (record.kind === "error")
      frames.push({ stream: streams.error, prefix: "", text: Buffer.from(`Error grabbing logs: ${record.message}\n`) });
  }
  return encodeFrames(frames, format);
}

/** Formats a line's details. `docker service logs` requires these three keys, in sorted order. */
function formatDetails(line: LogOrigin): string {
  return [
    ["com.docker.swarm.node.id", line.nodeId],
    ["com.docker.swarm.service.id", line.serviceId],
    ["com.docker.swarm.task.id", line.taskId],
  ]
    .map((detail) => detail.map((word) => encodeURIComponent(word ?? "")).join("="))
    .join(",");
}

function encodeFrames(frames: readonly Frame[], { framed }: LogFormat): Uint8Array {
  const headerBytes = framed ? 8 : 0;
  const bytes = Buffer.alloc(
    frames.reduce((sum, { prefix, text }) => sum + headerBytes + prefix.length + text.length, 0),
  );
  let offset = 0;
  for (const { stream, prefix, text } of frames) {
    if (framed) {
      bytes[offset] = stream;
      bytes.writeUInt32BE(prefix.length + text.length, offset + 4);
    }
    offset += headerBytes;
    offset += bytes.write(prefix, offset, "latin1");
    bytes.set(text, offset);
    offset += text.length;
  }
  return bytes;
}
