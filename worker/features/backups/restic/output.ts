/* Parses the output of restic 0.14 and later. Newer versions also print fatal errors as JSON. */

/** One line of restic's `--json` output. Only the fields that Skein reads are declared. */
export interface ResticMessage {
  readonly message_type?: string;
  readonly total_bytes?: number;
  readonly bytes_done?: number;
  readonly bytes_restored?: number;
  readonly total_bytes_processed?: number;
  readonly data_added?: number;
  readonly snapshot_id?: string;
  /** The file that could not be read. */
  readonly item?: string;
  /** restic 0.14 prints Go's raw error value, which contains either an error number or no fields at all. */
  readonly error?: { readonly message?: string; readonly Err?: unknown };
  readonly message?: string;
}

export function parseMessage(line: string): ResticMessage | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    return JSON.parse(line) as ResticMessage;
  } catch {
    return undefined; // The line is incomplete, because restic was killed.
  }
}

/**
 * Converts a line of restic's standard error to a message for users. Returns "" if the line has no useful information.
 */
export function formatErrorLine(line: string): string {
  const { message, error, item } = parseMessage(line) ?? {};
  if (item !== undefined) return error?.message ?? `failed to read ${item}`;
  // Drop the lines of a Go stack trace. Such a line starts with a tab or contains only a function name.
  if (/^(\t|(github\.com|main|runtime|golang\.org)[\w./*()-]+$)/.test(line)) return "";
  return (message ?? line)
    .replace(/\p{Cc}\[\d*[A-Z]/gu, "")
    .replace(/^Fatal: /, "")
    .replace(/\s+/g, " ")
    .trim();
}

const missingRepositoryExitCode = 10;

/** Thrown when restic exits with an error. */
export class ResticError extends Error {
  override readonly name = "ResticError";
  readonly exitCode: number;

  constructor(command: string, exitCode: number, details: string) {
    super(`restic ${command} failed with exit code ${exitCode}${details === "" ? "" : `: ${details}`}`);
    this.exitCode = exitCode;
  }
}

/**
 * Returns true if restic failed because the repository does not exist. The check has to match the specific error text.
 * restic 0.14 uses the same exit code for all errors, and prints "Is there a repository" after connection errors too.
 */
export function isMissingRepository(error: unknown): boolean {
  const missingConfigPattern =
    /unable to open config file: .*(no such file or directory|(file|key|bucket) does not exist)/i;
  return (
    error instanceof ResticError &&
    (error.exitCode === missingRepositoryExitCode || missingConfigPattern.test(error.message))
  );
}

export function isLocked(error: unknown): boolean {
  return error instanceof ResticError && error.message.includes("repository is already locked");
}

export function isWrongPassword(error: unknown): boolean {
  return error instanceof ResticError && error.message.includes("wrong password or no key found");
}

/** Returns the cause in a message that announces a retry, or undefined for any other message. */
export function parseRetryCause(text: string): string | undefined {
  return /returned error, retrying after \S+: (.+)/.exec(text)?.[1];
}

/** Returns the name of the file, such as "snapshot/1a2b", if restic is retrying to read a file that does not exist. */
export function parseMissingFile(text: string): string | undefined {
  if (!/no such file or directory|(file|key) does not exist/i.test(parseRetryCause(text) ?? "")) return undefined;
  return /^Load\(<([^>]+)>/.exec(text)?.[1];
}

/** Thrown when a command is stopped because another process has deleted a file that the command was about to read. */
export class MissingFileError extends ResticError {
  readonly file: string;

  constructor(command: string, file: string) {
    super(command, 1, `${file} does not exist`);
    this.file = file;
  }
}

/**
 * Returns the error for a retry that cannot succeed. restic 0.18 and later retries a wrong S3 key or bucket for 15
 * minutes. Like older versions, this function treats a missing bucket as a missing repository.
 */
export function toPermanentError(command: string, text: string): ResticError | undefined {
  const cause = parseRetryCause(text) ?? "";
  // restic never reconnects to an SFTP server. It does recover from "client connection lost", which is an HTTP/2 error.
  if (/(^|: )connection lost$/.test(cause))
    return new ResticError(command, 1, "the connection to the SFTP server was lost: check the server, and try again");
  if (/access key id.* does not exist|signature.* does not match|InvalidAccessKeyId|SignatureDoesNotMatch/i.test(cause))
    return new ResticError(command, 1, cause);
  if (!/bucket does not exist|NoSuchBucket/i.test(cause)) return undefined;
  return new ResticError(command, text.startsWith("Stat(<config") ? missingRepositoryExitCode : 1, cause);
}
