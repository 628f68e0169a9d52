import { resolve } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import { CliError } from "../../client/error.ts";
import { readFileLimited } from "../read-limited.ts";

/** Extracts the age secret keys from a key file or a pasted line. `source` names the input in the error. */
export function parseSecretKeys(text: string, source: string): readonly string[] {
  const keys = text.match(/AGE-SECRET-KEY-(?:PQ-)?1[0-9A-Z]+/g);
  if (keys === null) throw new CliError(`${source} contains no backup key: a key starts with AGE-SECRET-KEY-`);
  return keys;
}

export function readKeyFile(path: string, directory: string): readonly string[] {
  let bytes: Buffer;
  try {
    bytes = readFileLimited(resolve(directory, path), path);
  } catch (error) {
    throw new CliError(`failed to read --key-file ${path}: ${getErrorMessage(error)}`);
  }
  // A key is ASCII and has a checksum, so the file's encoding cannot change it unnoticed. Strip NUL bytes, because
  // Windows editors and PowerShell may have saved the file as UTF-16.
  return parseSecretKeys(bytes.toString("latin1").replaceAll("\0", ""), `--key-file ${path}`);
}
