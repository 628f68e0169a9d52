import * as grpc from "@grpc/grpc-js";
import { getErrorMessage } from "../../../base/error.ts";
import { abortable } from "../../../base/io/abortable.ts";
import { countStreamedBytes } from "../../../base/io/streamed-bytes.ts";
import { createTextMatcher } from "../../../base/io/text-matcher.ts";
import { asId, type TaskId } from "../../../model/shared/id.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { dispatcher } from "../../../proto/rpc.ts";
import type { LogLine, LogRequest } from "../../engine/engine.ts";
import { filterLog, type LogOpener } from "./search.ts";
import { splitLogLines } from "./split-lines.ts";

/** Resolves to undefined if the task has neither a container nor an archive. */
export type LogLookup = (task: TaskId) => Promise<LogOpener | undefined>;

/** The leader buffers up to 16 messages for each task whose stream it has paused. */
const maxChunkBytes = { normal: 16 * 1024, large: 96 * 1024 } as const;
/**
 * The size of a log line's timestamp and protobuf field headers. This overhead must be counted, because it dominates
 * the message size for empty lines.
 */
const lineOverheadBytes = 48;
/** The engine writes each line separately, and a message costs far more than a line. */
const flushDelayMs = 10;

/**
 * Handles one LogRequest by making a PublishLog call. Lines are sent as fast as the manager accepts them. The returned
 * promise never rejects.
 */
export async function publishLog(
  { client, findLog }: { client: grpc.Client; findLog: LogLookup },
  request: skein.v1.LogRequest.$Properties,
  signal: AbortSignal,
): Promise<void> {
  const { requestSerialize, responseDeserialize, path } = dispatcher.publishLog;
  const call = client.makeClientStreamRequest(path, requestSerialize, responseDeserialize, new grpc.Metadata(), () => {
    // The response is empty, and errors arrive through the events below.
  });
  const closed = new AbortController();
  call.on("error", () => closed.abort());
  call.on("status", () => closed.abort());
  const stop = AbortSignal.any([signal, closed.signal]);
  const writer = new ChunkWriter(call, request, stop);
  try {
    const log = await findLog(asId(request.taskId ?? ""));
    // The container has been pruned along with its log. This is not an error, because the service's other tasks still
    // have logs.
    if (log === undefined) return writer.close();
    const search = { text: request.search ?? "", ignoresCase: request.ignoresCase ?? false };
    const open = search.text === "" ? log : filterLog(log, createTextMatcher(search));
    for await (const lines of splitLogLines(open(toLogRequest(request), stop))) await writer.write(lines);
    writer.close();
  } catch (error) {
    if (stop.aborted) call.cancel();
    else writer.close(getErrorMessage(error));
  }
}

function toLogRequest(request: skein.v1.LogRequest.$Properties): LogRequest {
  const { follow, stdout, stderr, tail, since } = request;
  return {
    follow: follow ?? false,
    stdout: stdout ?? false,
    stderr: stderr ?? false,
    tail: tail || "all",
    since: since ?? "",
  };
}

/** Batches lines that arrive together into one message. */
class ChunkWriter {
  readonly #call: grpc.ClientWritableStream<skein.v1.LogChunk.$Properties>;
  readonly #signal: AbortSignal;
  readonly #maxBytes: number;
  #id: string | undefined;
  #lines: LogLine[] = [];
  #bytes = 0;
  #scheduledFlush: NodeJS.Timeout | undefined;
  #pendingWrite: Promise<unknown> | undefined;

  constructor(
    call: grpc.ClientWritableStream<skein.v1.LogChunk.$Properties>,
    request: skein.v1.LogRequest.$Properties,
    signal: AbortSignal,
  ) {
    this.#call = call;
    this.#id = request.id ?? "";
    this.#maxBytes = request.largeChunks === true ? maxChunkBytes.large : maxChunkBytes.normal;
    this.#signal = signal;
  }

  async write(lines: readonly LogLine[]): Promise<void> {
    for (const line of lines) {
      this.#lines.push(line);
      this.#bytes += line.text.length + lineOverheadBytes;
      if (this.#bytes < this.#maxBytes) continue;
      this.#send();
      await this.#pendingWrite;
    }
    if (this.#lines.length > 0) this.#scheduledFlush ??= setTimeout(() => this.#send(), flushDelayMs);
    await this.#pendingWrite;
  }

  close(error?: string): void {
    this.#send(error ?? "");
    this.#call.end();
  }

  #send(error = ""): void {
    clearTimeout(this.#scheduledFlush);
    this.#scheduledFlush = undefined;
    if (this.#signal.aborted || (this.#lines.length === 0 && error === "" && this.#id === undefined)) return;
    const lines = this.#lines.map(({ stream, timestamp, text }) => ({
      stream: stream === "stderr" ? 2 : 1,
      timestamp,
      text,
    }));
    const chunk = { lines, error, ...(this.#id !== undefined && { id: this.#id }) };
    countStreamedBytes(4 * this.#bytes); // The text is copied about four times between the two sockets.
    this.#id = undefined;
    this.#lines = [];
    this.#bytes = 0;
    // Wait for each message instead of the "drain" event. The stream would queue 16 messages, whose lines would stay
    // alive for long enough to make the heap grow.
    const written = new Promise<void>((resolve) => this.#call.write(chunk, () => resolve()));
    const pendingWrite = abortable(written, this.#signal).then(() => {
      if (this.#pendingWrite === pendingWrite) this.#pendingWrite = undefined;
    });
    pendingWrite.catch(() => undefined); // Avoids an unhandled rejection if `write` is not waiting for this promise.
    this.#pendingWrite = pendingWrite;
  }
}
