import { pipeline, Readable } from "node:stream";
import { createGunzip, createGzip } from "node:zlib";
import { Decrypter, Encrypter, identityToRecipient } from "age-encryption";
import { getErrorMessage } from "../../../base/error.ts";
import type { BackupHeader } from "../../../model/cluster/backup.ts";
import { badRequest, type SkeinError } from "../../../model/shared/error.ts";

/*
 * The format of the backup file: a gzip stream that is encrypted with age. The stream contains one line of JSON
 * (BackupHeader), followed by a snapshot of the store. The age format authenticates every byte and detects truncation.
 */

export const backupFormat = 1;
const maxHeaderBytes = 4_096;
const ageMagic = "age-encryption.org/v1\n";

/** Returns a function that encrypts one backup. Throws BAD_REQUEST unless every recipient is an age public key. */
export function createEncrypter(
  recipients: readonly string[],
): (header: BackupHeader, snapshot: Iterable<Uint8Array>) => Promise<AsyncIterable<Uint8Array>> {
  if (recipients.length === 0) throw badRequest("a backup is always encrypted: specify a recipient (age1…)");
  const encrypter = new Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      // Do not include the value in the error, because the user may have passed a secret key by mistake.
      throw badRequest("invalid recipient: specify an age public key, which starts with age1");
    }
  }
  return async (header, snapshot) => {
    const plaintext = function* (): Generator<Uint8Array> {
      yield Buffer.from(`${JSON.stringify(header)}\n`);
      yield* snapshot;
    };
    // zlib compresses on another thread, so the event loop runs between snapshot chunks.
    const gzip = pipeline(Readable.from(plaintext(), { highWaterMark: 1 }), createGzip({ level: 1 }), ignoreError);
    return await encrypter.encrypt(ReadableStream.from<Uint8Array>(gzip));
  };
}

/** Returns the public key for an age secret key. Throws BAD_REQUEST. */
export async function getRecipient(key: string): Promise<string> {
  try {
    return await identityToRecipient(key);
  } catch {
    throw badRequest("invalid Key: the age secret key is damaged"); // Discard the library's error, because its message may contain the secret key.
  }
}

export interface OpenedBackup {
  readonly header: BackupHeader;
  /** Throws BAD_REQUEST if the file is damaged or truncated. This may not be detected until the end of the stream. */
  readonly snapshot: AsyncIterable<Uint8Array>;
}

/**
 * Opens a backup file. Throws BAD_REQUEST if the file is not a backup, if this version cannot read it, or if none of
 * the keys can decrypt it.
 */
export async function openBackup(file: AsyncIterable<Uint8Array>, keys: readonly string[]): Promise<OpenedBackup> {
  const plaintext = decompress(await decrypt(file, keys));
  const start = await readAtLeast(plaintext, maxHeaderBytes);
  const end = start.indexOf("\n");
  return { header: parseHeader(start.subarray(0, end)), snapshot: prependChunk(start.subarray(end + 1), plaintext) };
}

async function decrypt(file: AsyncIterable<Uint8Array>, keys: readonly string[]): Promise<AsyncIterable<Uint8Array>> {
  const decrypter = new Decrypter();
  for (const key of keys) {
    try {
      decrypter.addIdentity(key);
    } catch {
      throw badRequest("invalid backup key: specify the secret key, which starts with AGE-SECRET-KEY-");
    }
  }
  const chunks = file[Symbol.asyncIterator]();
  const start = await readAtLeast(chunks, ageMagic.length);
  if (start.toString("latin1", 0, ageMagic.length) !== ageMagic) throw notBackupError();
  try {
    return await decrypter.decrypt(ReadableStream.from(prependChunk(start, chunks)));
  } catch (error) {
    if (!getErrorMessage(error).includes("no identity matched")) throw damagedBackupError(error);
    throw badRequest("failed to decrypt the backup: it was encrypted for another key");
  }
}

async function* decompress(compressed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* pipeline(Readable.from(compressed), createGunzip({ chunkSize: 256 * 1024 }), ignoreError);
  } catch (error) {
    throw damagedBackupError(error);
  }
}

function parseHeader(line: Buffer): BackupHeader {
  let header: Partial<BackupHeader> | null;
  try {
    header = JSON.parse(line.toString("utf8")) as Partial<BackupHeader> | null; // The fields are validated below.
  } catch {
    throw notBackupError();
  }
  const { format, clusterId, index, createdAt, skeinVersion } = header ?? {};
  if (typeof format !== "number" || typeof skeinVersion !== "string") throw notBackupError();
  if (format !== backupFormat) {
    throw badRequest(`the backup has format ${format}: upgrade this node to Skein ${skeinVersion} or later`);
  }
  if (typeof clusterId !== "string" || typeof createdAt !== "string") throw notBackupError();
  if (index === undefined || !Number.isSafeInteger(index) || index < 1) throw notBackupError();
  return { format, clusterId, index, createdAt, skeinVersion };
}

/** Returns fewer bytes only at the end of the stream. */
async function readAtLeast(chunks: AsyncIterator<Uint8Array>, length: number): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  while (bytes.length < length) {
    const chunk = await chunks.next();
    if (chunk.done === true) break;
    bytes = Buffer.concat([bytes, chunk.value]);
  }
  return bytes;
}

async function* prependChunk(first: Uint8Array, rest: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield first;
  yield* { [Symbol.asyncIterator]: () => rest };
}

/**
 * Ignores a `pipeline` error. `pipeline` also destroys its last stream with the same error, so the reader of that
 * stream still receives the error.
 */
function ignoreError(): void {}

function notBackupError(): SkeinError {
  return badRequest('the file is not a Skein backup: specify a file that "skein swarm backup" created');
}

function damagedBackupError(cause: unknown): SkeinError {
  return badRequest(`the backup is damaged or truncated (${getErrorMessage(cause)}): restore another copy`);
}
