import { toPrintable } from "../../../base/printable.ts";
import {
  type DirectoryInfo,
  type FilesReply,
  type RepositoryFile,
  repositoryFilePattern,
} from "../../backup/directory.ts";
import { SkeinError } from "../../shared/error.ts";
import { boundedString, count, type Field, flag, list, objectSchema, readDocument } from "../schema.ts";

/* Parses what nodes report about a directory target. */

const path = boundedString(1_000);
const printablePath: Field<string> = { ...path, read: (value, at) => toPrintable(path.read(value, at) ?? "") };

export const directoryInfo = objectSchema<DirectoryInfo>(
  { id: boundedString(64), mountPoint: printablePath, isNetwork: flag },
  { defaults: {} },
);

export function parseDirectoryInfo(json: unknown): DirectoryInfo {
  return readDocument(directoryInfo, json);
}

export const repositoryFileSchema = objectSchema(
  {
    /** Matches `repositoryFilePattern`. */
    name: path,
    /** Standard base64. */
    data: boundedString(512 * 1024),
  },
  { defaults: { name: "", data: "" } },
);
export const filesReplySchema = objectSchema(
  {
    /** A hash of the names of the keys and snapshots. Absent if the repository does not exist. */
    fingerprint: boundedString(64),
    files: list(repositoryFileSchema, 50_000),
    /** Set if more snapshots follow. */
    nextOffset: count,
  },
  { defaults: { files: [] } },
);

/** A manager writes these files to its disk and runs restic on them, so they are validated strictly. */
export function parseFilesReply(json: unknown): FilesReply {
  const reply = readDocument(filesReplySchema, json);
  const keys = reply.files.filter(({ name }) => name.startsWith("keys/"));
  if (reply.files.every(({ name }) => repositoryFilePattern.test(name)) && keys.every(isAffordableKey)) return reply;
  throw new SkeinError("BAD_REQUEST", { reason: "the files are not those of a restic repository" });
}

/**
 * A key file is not encrypted, and sets the memory and time that restic spends on scrypt. restic ignores the case of a
 * JSON field, so every spelling is checked.
 */
function isAffordableKey({ data }: RepositoryFile): boolean {
  try {
    const fields = Object.entries(JSON.parse(atob(data)) as object);
    const getMax = (name: string): number =>
      Math.max(...fields.flatMap(([key, value]) => (key.toLowerCase() === name ? [Number(value)] : [])), 1);
    return 128 * getMax("n") * getMax("r") <= 256 * 1024 * 1024 && getMax("p") <= 256;
  } catch {
    return false;
  }
}
