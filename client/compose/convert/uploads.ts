import { uploadLabel } from "../../../model/labels/stack.ts";
import { limits } from "../../../model/shared/limit.ts";
import { CliError } from "../../error.ts";
import { relative, resolve } from "../path.ts";
import type { Service } from "../schema/compose-file.ts";
import type { FileObject } from "../schema/secret-config.ts";
import { getAllVolumes } from "../schema/tmpfs.ts";
import type { Volume } from "../schema/volume.ts";

/* Converts a bind mount of a file or directory on the client to configs, which the managers distribute to the nodes. */

const uploadLimits = { directoryFilesMax: 100, directoryBytesMax: 2 ** 20 } as const;

export interface ProjectFile {
  /** The absolute path on the client. */
  readonly path: string;
  readonly size: number;
  readonly isExecutable: boolean;
  readonly read: () => Uint8Array;
}

/** The files of a compose project. The methods throw CliError if the path cannot be uploaded. */
export interface ProjectFiles {
  /** The project directory. Config names are derived from paths relative to it, so they are the same in every checkout. */
  readonly directory: string;
  /** Returns a file, or a directory with a lazy recursive list of its files. */
  readonly open: (path: string) => ProjectFile | { readonly files: Iterable<ProjectFile> };
  /** Returns a digest of the files' paths and contents, which may be shown to users who cannot read the files. */
  readonly digest?: (files: readonly ProjectFile[]) => string;
}

/** The replacement of one bind mount. */
export interface Upload {
  /** The top-level configs, by key. */
  readonly configs: Readonly<Record<string, FileObject>>;
  readonly references: NonNullable<Service["configs"]>;
  /** The files with a private key, which become secrets, because deployers can read a config. */
  readonly secrets: Readonly<Record<string, FileObject>>;
  readonly secretReferences: NonNullable<Service["secrets"]>;
  /** For a directory, an empty tmpfs that hides the image's files as the bind mount would. */
  readonly volumes: readonly Volume[];
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
  readonly files: readonly ProjectFile[];
}

/** The likely purpose of a source that cannot be uploaded. It selects the advice. */
export type SourceKind =
  | "settings directory"
  | "code directory"
  | "data directory"
  | "asset file"
  | "data file"
  | "large file"
  | "missing";

export class UploadError extends CliError {
  readonly kind: SourceKind;
  constructor(kind: SourceKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

interface UploadContext {
  readonly stack: string;
  readonly service: Service;
  readonly project: ProjectFiles;
}

/** Throws a CliError with the reason if the source cannot be uploaded. The reason continues a sentence about the source. */
export function planUpload(volume: Volume, context: UploadContext): Upload {
  const { source = "", read_only: isReadOnly = false, localSource = "" } = volume;
  // The home directory has credentials, which a deploy must not copy into the cluster unasked.
  if (localSource.startsWith("~")) throw new CliError("is in your home directory, which is never uploaded");
  if (volume.target?.includes("{{") === true) throw new CliError("cannot be uploaded to a target that is a template");
  const target = resolve("/", volume.target ?? "");
  const found = context.project.open(source);
  if (!("files" in found)) return planFile(found, { target, isReadOnly }, context);
  if (!isReadOnly) {
    // Never suggest uploading the whole project, which includes its .env file.
    const kind = source === context.project.directory ? "code directory" : classifyDirectory(found.files);
    throw new UploadError(kind, "is a writable directory");
  }
  const hiddenPaths = listMountTargets(context.service).filter((other) => other.startsWith(`${target}/`));
  const files = collectFiles(found.files)
    .map((file) => ({ file, bytes: file.read(), target: resolve(target, relative(source, file.path)) }))
    .filter((item) => !hiddenPaths.some((other) => `${item.target}/`.startsWith(`${other}/`)));
  const upload = toUpload(files, context);
  return {
    ...upload,
    volumes: [{ type: "tmpfs", target, read_only: true, tmpfs: { mode: 0o755 } }],
    notes: files.length === 0 ? [`${localSource} has no files, so ${target} will be empty`] : [],
  };
}

function planFile(
  file: ProjectFile,
  { target, isReadOnly }: { readonly target: string; readonly isReadOnly: boolean },
  context: UploadContext,
): Upload {
  if (file.size >= limits.configBytesMax)
    throw new UploadError(
      "large file",
      `is too large to upload (${file.size} bytes, limit ${limits.configBytesMax - 1})`,
    );
  const bytes = file.read();
  const upload = toUpload([{ file, bytes, target }], context);
  if (isReadOnly) return upload;
  // Applications write to such files: a database, or a state file that the user has created with `touch`.
  if (bytes.length === 0) throw new UploadError("data file", "is an empty writable file");
  if (bytes.includes(0))
    throw new UploadError(assetPattern.test(file.path) ? "asset file" : "data file", "is a writable binary file");
  const note =
    `${getDisplayPath(file, context)} is uploaded, and is read-only in the container: add :ro to confirm this` as const;
  return { ...upload, notes: [note] };
}

const assetPattern = /\.(png|jpe?g|gif|ico|webp|woff2?|ttf|jar|so|gz|zip)$/i;
const codePattern = /\.(php|[cm]?[jt]sx?|py|rb|html|s?css|vue)$/;

/** A settings directory could be uploaded, and has mostly text files other than placeholders such as .gitkeep. */
function classifyDirectory(files: Iterable<ProjectFile>): SourceKind {
  const listed: ProjectFile[] = [];
  const hasMostly = (matches: (file: ProjectFile) => boolean): boolean => {
    const visible = listed.filter(({ path, size }) => size > 0 && !/\/(\.|README)[^/]*$/.test(path));
    return visible.filter(matches).length > visible.length / 2;
  };
  try {
    collectFiles(files, listed);
    return hasMostly((file) => !file.read().includes(0)) ? "settings directory" : "data directory";
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return hasMostly(({ path }) => codePattern.test(path)) ? "code directory" : "data directory";
  }
}

/** Stops at the limits, so that a huge directory is never listed completely. `collected` then has its first files. */
function collectFiles(files: Iterable<ProjectFile>, collected: ProjectFile[] = []): readonly ProjectFile[] {
  const { directoryFilesMax, directoryBytesMax } = uploadLimits;
  let totalBytes = 0;
  for (const file of files) {
    collected.push(file);
    totalBytes += file.size;
    if (collected.length > directoryFilesMax)
      throw new CliError(`is too large to upload (more than ${directoryFilesMax} files)`);
    if (totalBytes > directoryBytesMax) throw new CliError("is too large to upload (more than 1 MiB)");
    if (file.size >= limits.configBytesMax)
      throw new CliError(`is too large to upload (a file has more than ${limits.configBytesMax - 1} bytes)`);
  }
  return collected;
}

/** A mount inside an uploaded directory hides the directory's files at that path. */
function listMountTargets(service: Service): readonly string[] {
  return [
    ...getAllVolumes(service).map(({ target = "" }) => resolve("/", target)),
    ...(service.configs ?? []).map(({ source = "", target = source }) => resolve("/", target)),
    ...(service.secrets ?? []).map(({ source = "", target = source }) => resolve("/run/secrets", target)),
  ];
}

interface TargetedFile {
  readonly file: ProjectFile;
  readonly bytes: Uint8Array;
  readonly target: string;
}

function toUpload(files: readonly TargetedFile[], context: UploadContext): Upload {
  const items = files.map((item) => {
    const path = getDisplayPath(item.file, context);
    return { ...item, path, key: getConfigKey(context.stack, path) };
  });
  const { secret = [], config = [] } = Object.groupBy(items, ({ bytes }) =>
    /-----BEGIN [A-Z ]*PRIVATE KEY/.test(new TextDecoder().decode(bytes)) ? "secret" : "config",
  );
  const toObjects = (own: typeof items): Upload["configs"] =>
    Object.fromEntries(own.map(({ key, file, bytes, path }) => [key, toConfig(file, bytes, path)]));
  const toReferences = (own: typeof items): Upload["references"] =>
    own.map(({ key, file, target }) => ({ source: key, target, mode: file.isExecutable ? 0o555 : 0o444 }));
  return {
    configs: toObjects(config),
    references: toReferences(config),
    secrets: toObjects(secret),
    secretReferences: toReferences(secret),
    volumes: [],
    files: files.map(({ file }) => file),
    warnings: items.flatMap(({ bytes, path }) => listContentWarnings(path, new TextDecoder().decode(bytes))),
    notes: [],
  };
}

function toConfig({ path: file }: ProjectFile, bytes: Uint8Array, path: string): FileObject {
  const labels = { [uploadLabel]: path };
  // A config cannot be empty, but a template can expand to nothing.
  return bytes.length === 0 ? { content: '{{""}}', template_driver: "golang", labels } : { file, labels };
}

function listContentWarnings(path: string, text: string): readonly string[] {
  return /^#![^\n]*\r\n/.test(text)
    ? [`${path} is a script with Windows line endings, which Linux cannot run: save it with LF line endings`]
    : [];
}

function getDisplayPath({ path }: ProjectFile, { project }: UploadContext): string {
  return formatRelativePath(project.directory, path);
}

/** Formats a path so that a compose file reads it as a relative bind mount source. */
export function formatRelativePath(directory: string, path: string): string {
  const text = relative(directory, path);
  return `${text}/`.startsWith("../") ? text : `./${text}`;
}

const hashLength = 8;
/** A config name has at most 64 characters, including a version suffix such as ".1234". */
const maxNameLength = 64 - ".1234".length;

/** Returns a key such as "nginx.conf-1x9k2m0a". The hash distinguishes files with the same base name. */
function getConfigKey(stack: string, path: string): string {
  const available = Math.max(0, maxNameLength - `${stack}_-`.length - hashLength);
  const name = path.slice(path.lastIndexOf("/") + 1).replaceAll(/[^\w.-]+/g, "-");
  return `${name.slice(0, available)}-${hashPath(path)}`;
}

/** FNV-1a. Browsers offer only asynchronous hash functions. macOS may decompose accents, so the path is normalized. */
function hashPath(path: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const byte of new TextEncoder().encode(path.normalize()))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash.toString(36).padStart(hashLength, "0").slice(-hashLength);
}
