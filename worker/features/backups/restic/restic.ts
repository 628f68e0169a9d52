import { randomUUID } from "node:crypto";
import { mkdir, mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Writable } from "node:stream";
import { getErrorMessage } from "../../../../base/error.ts";
import { getUnshareCommand } from "../../../../base/io/unshare.ts";
import { getTargetKind, type RepositoryAccess } from "../../../../model/backup/target.ts";
import type { VolumeDirectory } from "../../../io/volumes/local-directory.ts";
import { type AccessSettings, buildAccessSettings, sshLogVariable } from "./access.ts";
import { getDamagedCachePattern, removeCachedFiles } from "./cache.ts";
import { createKeyFile } from "./key-file.ts";
import {
  formatErrorLine,
  MissingFileError,
  parseMessage,
  parseMissingFile,
  parseRetryCause,
  ResticError,
  type ResticMessage,
  toPermanentError,
} from "./output.ts";
import { type ChunkWriter, runSupervisedProcess } from "./process.ts";
import { uploadFile } from "./upload.ts";
import { readVersion, requireRestic } from "./version.ts";

export interface ResticOptions {
  /** A directory on a memory-backed file system, for credential files. */
  readonly secretDirectory: string;
  readonly cacheDirectory: string;
  /** The environment variables of skeind. Only PATH, TMPDIR and the proxy and CA settings are passed on to restic. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Called with the cause when restic retries a request, and with undefined when that command has ended. */
  readonly onRetry?: (cause: string | undefined) => void;
}

export interface ResticCommand {
  readonly args: readonly string[];
  /**
   * The mount point of the volume to back up or restore. restic runs in the parent directory, and cannot follow
   * symbolic links inside the volume.
   */
  readonly volume?: VolumeDirectory;
  readonly input?: (write: ChunkWriter, signal: AbortSignal) => Promise<void>;
  readonly output?: Writable;
  /** Receives the JSON messages that restic prints to standard output and standard error. */
  readonly onMessage?: (message: ResticMessage) => void;
  /**
   * Whether another process may have deleted this missing file. If so, the command fails at once with MissingFileError.
   * restic 0.14 would retry for about a minute.
   */
  readonly mayBeDeleted?: (file: string) => boolean;
  readonly signal: AbortSignal;
}

const inheritedVariablePattern = /^(PATH|TMPDIR|SSL_CERT_(FILE|DIR)|(HTTPS?|NO)_PROXY)$/i;
const maxErrorLines = 8;
const maxErrorLineLength = 500;
const hostKeyError = `Host key verification failed: get the server's key with "ssh-keyscan -p PORT HOST", check its fingerprint, and pass the file with --known-hosts to "skein backup target add" or "skein backup target update"`;

/**
 * Runs restic in its own mount namespace, where the volume is mounted with `nosymfollow`. restic does not normally
 * follow symbolic links. However, it opens files by path, so a running container could trick it by replacing a
 * directory with a link between two system calls. Unlike `confineToVolume`, this script creates no PID namespace,
 * because restic records its PID in repository locks to identify their owner.
 */
const volumeConfinementScript = `set -e
mount --no-mtab --bind "$1" "$1"
mount --no-mtab -o remount,bind,nosymfollow,nodev "$1"
case $(findmnt --noheadings --output VFS-OPTIONS --mountpoint "$1") in
  *nosymfollow*) shift; exec "$@" ;;
esac
echo "the nosymfollow mount option is not supported: Linux 5.10 and util-linux 2.37 or later are required" >&2
exit 125`;

/** Runs the restic binary on this host with the credentials for one repository. */
export class Restic {
  readonly minorVersion: number;
  readonly location: Pick<RepositoryAccess, "targetUrl" | "path">;
  readonly #access: RepositoryAccess;
  readonly #directory: string;
  readonly #cacheDirectory: string;
  readonly #settings: AccessSettings;
  readonly #secrets: readonly string[];
  readonly #onRetry: ResticOptions["onRetry"];

  /** Writes the credential files. The caller must call `close` to remove them. */
  static async open(access: RepositoryAccess, options: ResticOptions): Promise<Restic> {
    const inheritedEnv = Object.fromEntries(
      Object.entries(options.environment).filter(
        (entry): entry is [string, string] => inheritedVariablePattern.test(entry[0]) && entry[1] !== undefined,
      ),
    );
    const minorVersion = await checkRequirements(access.targetUrl, inheritedEnv);
    await mkdir(options.secretDirectory, { recursive: true, mode: 0o700 });
    const directory = await mkdtemp(join(options.secretDirectory, "restic-"));
    try {
      const settings = buildAccessSettings(access, directory);
      for (const [path, content] of Object.entries(settings.files)) await writeFile(path, content, { mode: 0o600 });
      const env = {
        ...inheritedEnv,
        ...settings.env,
        HOME: directory,
        RESTIC_CACHE_DIR: options.cacheDirectory,
        RESTIC_PROGRESS_FPS: "1",
      };
      return new Restic({ minorVersion, directory, settings: { ...settings, env }, access, options });
    } catch (error) {
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
  }

  private constructor(parts: {
    readonly minorVersion: number;
    readonly directory: string;
    readonly settings: AccessSettings;
    readonly access: RepositoryAccess;
    readonly options: ResticOptions;
  }) {
    this.#onRetry = parts.options.onRetry;
    this.#cacheDirectory = parts.options.cacheDirectory;
    this.minorVersion = parts.minorVersion;
    this.#access = parts.access;
    this.#directory = parts.directory;
    this.#settings = parts.settings;
    const { targetUrl, path, password, credentials } = parts.access;
    this.location = { targetUrl, path };
    this.#secrets = [password, credentials.secretAccessKey, credentials.accessKeyId].flatMap((secret) => secret || []);
  }

  /**
   * Runs restic and returns its standard output, excluding the JSON status messages. Throws ResticError if the exit
   * code is not 0.
   *
   * Before restic starts its work, it reads every lock. If another process releases its lock at that moment, restic 0.14
   * retries for about a minute, possibly while a task is paused. The command therefore starts over. If the same lock is
   * listed again, it was not released, and restic's own retries apply. The same goes for a replaced key.
   */
  async run(command: ResticCommand): Promise<string> {
    const releasedLocks = new Set<string>();
    const isExpected = (file: string): boolean => command.mayBeDeleted?.(file) === true;
    const mayBeDeleted = (file: string): boolean =>
      isExpected(file) || (/^(lock|key)\//.test(file) && !releasedLocks.has(file));
    for (;;) {
      try {
        return await this.#runOnce({ ...command, mayBeDeleted });
      } catch (error) {
        if (!(error instanceof MissingFileError) || isExpected(error.file)) throw error;
        releasedLocks.add(error.file);
      }
    }
  }

  async #runOnce({ args, volume, input, output, onMessage, mayBeDeleted, signal }: ResticCommand): Promise<string> {
    const lines: string[] = [];
    const errors: string[] = [];
    const damagedFiles: string[] = [];
    const sshLog = join(this.#directory, randomUUID());
    let hasRetried = false;
    const permanentFailure = new AbortController();
    const formatErrorDetails = (): string => this.#redact(errors.join("; "));
    // Confining restic to the volume needs a mount, which requires root. skeind always runs as root, but unit tests may
    // not.
    const isConfined = volume !== undefined && process.getuid?.() === 0;
    const confinementArgs = isConfined
      ? getUnshareCommand("--mount", "sh", "-c", volumeConfinementScript, "sh", volume)
      : [];
    const exitCode = await runSupervisedProcess({
      argv: [...confinementArgs, "restic", "--cleanup-cache", ...this.#settings.flags, ...args],
      env: { ...this.#settings.env, [sshLogVariable]: sshLog },
      cwd: volume === undefined ? "/" : dirname(volume),
      ...(input !== undefined && { input: { fifo: join(this.#directory, randomUUID()), produce: input } }),
      ...(output !== undefined && { output }),
      onLine: (line) => {
        const message = parseMessage(line);
        if (message?.message_type === undefined) lines.push(line);
        else onMessage?.(message);
      },
      onErrorLine: (line) => {
        const message = parseMessage(line);
        if (message !== undefined) onMessage?.(message);
        const text = formatErrorLine(line).slice(0, maxErrorLineLength);
        const damagedFile = getDamagedCachePattern(text);
        if (damagedFile !== undefined) damagedFiles.push(damagedFile);
        const cause = parseRetryCause(text);
        addErrorLine(errors, cause ?? text);
        if (cause === undefined) return;
        hasRetried = true;
        const missingFile = parseMissingFile(text);
        const permanentError =
          missingFile !== undefined && mayBeDeleted?.(missingFile) === true
            ? new MissingFileError(args[0] ?? "", missingFile)
            : toPermanentError(args[0] ?? "", this.#redact(text));
        if (permanentError === undefined) this.#onRetry?.(this.#redact(cause));
        else permanentFailure.abort(permanentError);
      },
      signal: AbortSignal.any([signal, permanentFailure.signal]),
    })
      .finally(async () => {
        if (hasRetried) this.#onRetry?.(undefined);
        errors.unshift(...(await consumeSshLog(sshLog)));
        await removeCachedFiles(this.#cacheDirectory, damagedFiles);
      })
      .catch((error: unknown) => {
        // If restic timed out, add its warnings to the error. restic retries failed connections for minutes, so the
        // warnings are the only place where the cause appears.
        if (!(error instanceof DOMException && error.name === "TimeoutError")) throw error;
        throw new Error(`restic ${args[0]} timed out: ${formatErrorDetails() || "the target did not respond"}`);
      });
    if (exitCode !== 0) throw new ResticError(args[0] ?? "", exitCode, formatErrorDetails());
    return lines.join("\n");
  }

  /** Adds a key file that opens the repository with the same password, but faster. Returns the key's ID. */
  async addFastKey(signal: AbortSignal): Promise<string> {
    const text = await this.run({ args: ["cat", "masterkey", "--no-lock"], signal });
    const { id, content } = createKeyFile(
      this.#access.password,
      text.slice(text.indexOf("{"), text.lastIndexOf("}") + 1),
    );
    await uploadFile(this.#access, { name: `keys/${id}`, content, directory: this.#directory, signal });
    return id;
  }

  async close(): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true });
  }

  #redact(text: string): string {
    return this.#secrets.reduce((result, secret) => result.replaceAll(secret, "[redacted]"), text);
  }
}

/** Returns the last messages in the log file of ssh, and deletes the file. Only SFTP targets have this file. */
async function consumeSshLog(path: string): Promise<readonly string[]> {
  const text = await readFile(path, "utf8").catch(() => "");
  await rm(path, { force: true });
  // The advice that ssh prints refers to a temporary file.
  if (text.includes("Host key verification failed")) return [hostKeyError];
  const lines: string[] = [];
  for (const line of text.split("\n")) addErrorLine(lines, formatErrorLine(line).slice(0, maxErrorLineLength));
  return lines;
}

/** Adds a line, unless another line already contains it. restic repeats a cause for every file and every retry. */
function addErrorLine(lines: string[], text: string): void {
  // A cause can contain the name of the repository file, which is a hash.
  const contains = (outer: string, inner: string): boolean => withoutHashes(outer).includes(withoutHashes(inner));
  if (text === "" || lines.some((line) => contains(line, text))) return;
  lines.splice(0, lines.length, ...[...lines.filter((line) => !contains(text, line)), text].slice(-maxErrorLines));
}

function withoutHashes(text: string): string {
  return text.replace(/(\/[0-9a-f]{2})?\/[0-9a-f]{64}[\w-]*/g, "/");
}

/**
 * Checks that this host has restic and everything else that the backup target requires. Returns restic's minor version.
 */
async function checkRequirements(targetUrl: string, env: Readonly<Record<string, string>>): Promise<number> {
  const minorVersion = await requireRestic(env);
  const kind = getTargetKind(targetUrl);
  if (kind === "sftp") await readVersion(["ssh", "-V"], '"openssh-client" or "openssh-clients"', env);
  // Skein uses the REST backend only for the restore points of another node.
  if (kind === "directory" && !targetUrl.startsWith("rest:")) await checkDirectory(targetUrl);
  return minorVersion;
}

async function checkDirectory(path: string): Promise<void> {
  const found = await stat(path).catch((error: unknown) => {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw new Error(`failed to open the target directory: ${getErrorMessage(error)}`);
  });
  if (found?.isDirectory() !== true)
    throw new Error(
      `the target directory ${path} does not exist on this node: mount it, or create it if the target is new`,
    );
}
