import { createReadStream } from "node:fs";
import { pipeline, Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { constants, createGunzip, createGzip, gunzipSync } from "node:zlib";
import { type ArchivedLog, logArchiveLimits } from "../../../model/logs/archive.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import { LogLineDecoder } from "../../engine/docker/log-frames.ts";
import type { LogLine } from "../../engine/engine.ts";

/*
 * An archive is a gzip file in the format of Docker's log stream with timestamps. Its first line has the timestamp
 * "header", and contains an `ArchiveHeader` as JSON.
 */

export interface ArchiveHeader extends ArchivedLog {
  /** The node gets a new ID when it joins a cluster. An archive with another ID belongs to an earlier cluster. */
  readonly nodeId: NodeId;
  readonly archivedAt: number;
}

const headerTimestamp = "header";
const blockBytes = 64 * 1024;

/** Collects the end of a log, up to the size limit of an archive. */
export class LogEnd {
  readonly #blocks: { readonly bytes: Buffer; readonly from: string }[] = [];
  #pendingLines: LogLine[] = [];
  #pendingBytes = 0;
  #storedBytes = 0;
  #to = "";
  #remainingLines: number;
  #hasDroppedBlocks = false;

  /** `maxLines` is the number of lines that was requested from the engine. */
  constructor(maxLines: number) {
    this.#remainingLines = maxLines;
  }

  add(line: LogLine): void {
    this.#remainingLines -= 1;
    this.#pendingLines.push(line);
    this.#pendingBytes += line.text.length + line.timestamp.length;
    this.#to = line.timestamp;
    if (this.#pendingBytes >= blockBytes) this.#closeBlock();
  }

  /** Returns the archive's header and content, or undefined if the log is empty. */
  async compress(
    task: Omit<ArchiveHeader, "from" | "to">,
  ): Promise<{ readonly header: ArchiveHeader; readonly content: Buffer } | undefined> {
    this.#closeBlock();
    const [first] = this.#blocks;
    if (first === undefined) return undefined;
    const isTruncated = this.#hasDroppedBlocks || this.#remainingLines <= 0;
    const header = { ...task, from: first.from, to: this.#to, ...(isTruncated && { isTruncated }) };
    const start = encodeLine({
      stream: "stdout",
      timestamp: headerTimestamp,
      text: Buffer.from(JSON.stringify(header)),
    });
    const blocks = Readable.from([start, ...this.#blocks.map(({ bytes }) => bytes)]);
    return { header, content: await buffer(blocks.pipe(createGzip({ level: constants.Z_BEST_SPEED }))) };
  }

  #closeBlock(): void {
    const [first] = this.#pendingLines;
    if (first === undefined) return;
    const bytes = Buffer.concat(this.#pendingLines.map(encodeLine));
    this.#blocks.push({ bytes, from: first.timestamp });
    this.#storedBytes += bytes.length;
    this.#pendingLines = [];
    this.#pendingBytes = 0;
    this.#hasDroppedBlocks ||= this.#storedBytes > logArchiveLimits.taskBytesMax;
    while (this.#storedBytes > logArchiveLimits.taskBytesMax)
      this.#storedBytes -= this.#blocks.shift()?.bytes.length ?? 0;
  }
}

function encodeLine({ stream, timestamp, text }: LogLine): Buffer {
  const frame = Buffer.concat([Buffer.from(`${"\0".repeat(8)}${timestamp} `), text]);
  frame[0] = stream === "stderr" ? 2 : 1;
  frame.writeUInt32BE(frame.length - 8, 4);
  return frame;
}

/** Throws if the file is not an archive. */
export async function readHeader(path: string): Promise<ArchiveHeader> {
  const start = await buffer(createReadStream(path, { end: 2_047 }));
  const bytes = gunzipSync(start, { finishFlush: constants.Z_SYNC_FLUSH });
  const frame = bytes.subarray(8, 8 + bytes.readUInt32BE(4));
  return JSON.parse(frame.subarray(headerTimestamp.length).toString()) as ArchiveHeader; // This node wrote the JSON.
}

export async function* readLines(path: string, signal: AbortSignal): AsyncGenerator<readonly LogLine[]> {
  // A failure of either stream also makes the loop below throw.
  const chunks = pipeline(createReadStream(path, { signal }), createGunzip(), () => undefined);
  const decoder = new LogLineDecoder(false);
  for await (const chunk of chunks)
    yield decoder.push(chunk as Buffer).filter(({ timestamp }) => timestamp !== headerTimestamp);
}
