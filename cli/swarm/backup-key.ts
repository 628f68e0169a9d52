import { resolve } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import { CliError } from "../../client/error.ts";
import { decodeText } from "../../client/text/encoding.ts";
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
  // The advice to save the file as UTF-8 would destroy a backup that was passed by mistake.
  if (bytes.indexOf("age-encryption.org/") === 0)
    throw new CliError(`--key-file ${path} contains no backup key: it is an encrypted file, such as the backup itself`);
  return parseSecretKeys(decodeText(bytes, `--key-file ${path}`), `--key-file ${path}`);
}
