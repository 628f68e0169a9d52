import * as grpc from "@grpc/grpc-js";
import { getNodeName } from "../../../model/node/description.ts";
import { sanitizeText, sanitizeTimestamp } from "../../../model/parse/node-message.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { toServiceError } from "../../../proto/grpc-error.ts";
import type { dispatcher } from "../../../proto/rpc.ts";
import type { LogRecord, LogsRequest } from "../../api/backend.ts";
import { LogFollower } from "./log-follower.ts";
import { LogReader, type LogSource, type RelayPort } from "./log-source.ts";
import { readLogsOnce } from "./read-once.ts";

type PublishCall = grpc.ServerReadableStream<
  ReturnType<typeof dispatcher.publishLog.requestDeserialize>,
  Parameters<typeof dispatcher.publishLog.responseSerialize>[0]
>;
type PublishReply = grpc.sendUnaryData<Parameters<typeof dispatcher.publishLog.responseSerialize>[0]>;

/** A batch is encoded in one iteration of the event loop. It has at most a few hundred lines. */
const maxBatchBytes = 128 * 1024;

/**
 * Relays task logs from nodes to clients. The leader requests a log over the worker's session, and the worker streams
 * it in a separate RPC.
 */
export class LogRelay {
  readonly #port: RelayPort;
  readonly #sources = new Map<string, LogSource>();
  readonly #readers = new Set<LogReader>();

  constructor(port: RelayPort) {
    this.#port = port;
  }

  /**
   * Streams the log lines of the requested tasks until all logs have ended. With `follow`, it also includes tasks that
   * start later.
   */
  read(request: LogsRequest, signal: AbortSignal): AsyncIterable<readonly LogRecord[]> {
    const reader = new LogReader(this.#port, this.#sources);
    const abort = (): void => reader.close(signal.reason);
    this.#readers.add(reader);
    signal.addEventListener("abort", abort, { once: true });
    reader.onClose(() => {
      this.#readers.delete(reader);
      signal.removeEventListener("abort", abort);
    });
    if (signal.aborted) abort();
    else if (request.follow) new LogFollower(reader, request, this.#port).start();
    else readLogsOnce(reader, request, this.#port);
    return reader.records.readBatches(maxBatchBytes);
  }

  /** Handles the RPC in which a worker streams the log of one task. */
  publish(node: NodeId, call: PublishCall, reply: PublishReply): void {
    let source: LogSource | undefined;
    let isRejected = false;
    // Send the response headers immediately. Until the headers arrive, grpc-js on the worker keeps a copy of all sent
    // data for a possible retry.
    call.sendMetadata(new grpc.Metadata());
    call.on("data", (chunk: skein.v1.LogChunk.$Properties) => {
      if (isRejected) return;
      const found = this.#sources.get(source?.id ?? chunk.id ?? "");
      if (found?.node !== node) {
        isRejected = true;
        reply(toServiceError(new SkeinError("NOT_FOUND", { kind: "log", name: chunk.id ?? "" })), null);
        return;
      }
      source = found;
      receive(source, chunk);
      source.reader.pauseIfFull(source, call);
    });
    call.on("end", () => {
      source?.onEnd({ kind: "complete" });
      if (!isRejected) reply(null, {});
    });
    for (const event of ["error", "cancelled"] as const) {
      call.on(event, () => {
        source?.onEnd({
          kind: "disconnected",
          message: `the log stream from node ${getNodeName(this.#port.view(), node)} was interrupted`,
        });
      });
    }
  }

  /** Called when the node's session closes. Fails the log requests that the node has not started to serve. */
  onSessionClosed(node: NodeId): void {
    for (const source of [...this.#sources.values()]) {
      if (source.node !== node || source.hasBegun) continue;
      source.onEnd({ kind: "disconnected", message: `node ${getNodeName(this.#port.view(), node)} is not available` });
    }
  }

  /** Ends the log streams of all clients with this error. */
  close(error: unknown): void {
    for (const reader of this.#readers) reader.close(error);
  }
}

function receive(source: LogSource, chunk: skein.v1.LogChunk.$Properties): void {
  source.hasBegun = true;
  for (const line of chunk.lines ?? []) {
    const stream = line.stream === 2 ? "stderr" : "stdout";
    source.onLine({ stream, timestamp: sanitizeTimestamp(line.timestamp ?? ""), text: line.text ?? new Uint8Array() });
  }
  if (chunk.error) source.onEnd({ kind: "failed", message: sanitizeText(chunk.error) });
}
