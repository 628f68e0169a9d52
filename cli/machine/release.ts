import { randomUUID } from "node:crypto";
import { mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { getErrorMessage } from "../../base/error.ts";
import { computeChecksum, isSignedBy } from "../../base/io/release-signature.ts";
import {
  checksumFileName,
  getDebFileName,
  getVersionUrl,
  parseChecksums,
  type ReleaseSettings,
  signatureFileName,
} from "../../base/release.ts";
import { CliError } from "../../client/error.ts";
import { download } from "./download.ts";
import { type Package, readPackage } from "./package.ts";
import { getCliMessage, type Session } from "./session.ts";

const maxTextBytes = 64 * 1024;
const maxPackageBytes = 512 * 1024 * 1024;

export interface ReleaseRequest extends ReleaseSettings {
  readonly version: string;
  readonly architecture: string;
  readonly cacheDirectory: string;
}

/** Returns a verified package from the cache, or else downloads it. The cache receives only verified files. */
export async function fetchReleasePackage(session: Session, request: ReleaseRequest): Promise<Package> {
  const { url, version, architecture } = request;
  const directory = join(request.cacheDirectory, `v${version}`);
  const path = join(directory, getDebFileName(version, architecture));

  const cachedFiles = await readCache(directory, [
    checksumFileName,
    signatureFileName,
    getDebFileName(version, architecture),
  ]);
  if (cachedFiles !== undefined) {
    const cached = await verifyPackage(request, path, async (name) => cachedFiles.get(name) ?? Buffer.of()).catch(
      getCliMessage,
    );
    if (typeof cached !== "string") return cached;
    session.log(`Ignoring the damaged cache in ${directory}: ${cached}`);
  }

  session.log(`Downloading Skein ${version} for ${architecture}`);
  const files = new Map<string, Buffer>();
  // --package skips the signature check, so it is not suggested for files that have failed verification.
  let hint = "Do not install these files. Check SKEIN_RELEASE_URL, and try again with the newest CLI";
  const found = await verifyPackage(request, path, async (name, maxBytes) => {
    const content = await download(`${getVersionUrl(url, version)}/${name}`, maxBytes, session.signal).catch(
      (error: unknown) => {
        hint = "Check the version and SKEIN_RELEASE_URL, or pass a package with --package";
        throw error;
      },
    );
    files.set(name, content);
    return content;
  }).catch(getCliMessage);
  if (typeof found === "string") throw new CliError(`${found}. ${hint}`);
  await writeCache(directory, files);
  return found;
}

/** Checks the signature, the checksum and the control file, in that order, so that only signed bytes are parsed. */
async function verifyPackage(
  { publicKeys, version, architecture }: ReleaseRequest,
  path: string,
  read: (name: string, maxBytes: number) => Promise<Buffer>,
): Promise<Package> {
  const checksums = await read(checksumFileName, maxTextBytes);
  if (!isSignedBy(publicKeys, checksums, String(await read(signatureFileName, maxTextBytes))))
    throw new CliError(`${checksumFileName} was modified, or is signed with a key that this CLI does not trust`);
  const name = getDebFileName(version, architecture);
  const checksum = parseChecksums(String(checksums)).get(name);
  if (checksum === undefined)
    throw new CliError(`${checksumFileName} does not list ${name}, so it belongs to another release`);
  const content = await read(name, maxPackageBytes);
  if (computeChecksum(content) !== checksum) throw new CliError(`${name} does not match its signed checksum`);
  const found = readPackage(path, content);
  if (found.version !== version || found.architecture !== architecture)
    throw new CliError(`${name} contains version ${found.version} for ${found.architecture}`);
  return found;
}

/** Returns undefined if a file is missing or unreadable. */
function readCache(directory: string, names: readonly string[]): Promise<ReadonlyMap<string, Buffer> | undefined> {
  return Promise.all(names.map(async (name) => [name, await readFile(join(directory, name))] as const)).then(
    (entries) => new Map(entries),
    () => undefined,
  );
}

/** Replaces each file atomically, because another command may be uploading it. */
async function writeCache(directory: string, files: ReadonlyMap<string, Buffer>): Promise<void> {
  const temporaryPath = join(directory, `${randomUUID()}.part`);
  try {
    await mkdir(directory, { recursive: true });
    for (const [name, content] of files) {
      await writeFile(temporaryPath, content);
      await rename(temporaryPath, join(directory, name));
    }
  } catch (error) {
    await rm(temporaryPath, { force: true }).catch(() => undefined);
    throw new CliError(
      `failed to save the package in ${directory}: ${getErrorMessage(error)}. Set XDG_CACHE_HOME to use another directory`,
    );
  }
}
