import { createPublicKey, sign } from "node:crypto";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { computeChecksum, isSignedBy } from "../../base/io/release-signature.ts";
import { checksumFileName, parseChecksums, signatureFileName } from "../../base/release.ts";

/** Reads the *.pem files of a directory, which may be missing. */
export function readPublicKeys(directory: string): readonly string[] {
  const names = existsSync(directory) ? readdirSync(directory).filter((name) => name.endsWith(".pem")) : [];
  return names.sort().map((name) => {
    const text = readFileSync(`${directory}/${name}`, "utf8");
    // createPublicKey would accept a private key too.
    if (text.includes("PRIVATE KEY"))
      throw new Error(`${directory}/${name} is a private key. Remove it, and never use a key that has been committed`);
    const key = createPublicKey(text);
    if (key.asymmetricKeyDetails?.namedCurve !== "prime256v1")
      throw new Error(`${directory}/${name} is not an ECDSA P-256 key`);
    return String(key.export({ type: "spki", format: "pem" }));
  });
}

/** Returns those keys that are built into the CLI of a version's directory. A key may have been added after the build. */
export function selectBuiltInKeys(directory: string, publicKeys: readonly string[]): readonly string[] {
  const name = existsSync(directory) ? readdirSync(directory).find((file) => file.endsWith(".tgz")) : undefined;
  if (name === undefined) throw new Error(`${directory} has no npm tarball. Run \`npm run release\``);
  const cli = gunzipSync(readFileSync(`${directory}/${name}`));
  // The bundler may escape the line breaks.
  return publicKeys.filter((key) => key.split("\n").every((line) => cli.includes(line)));
}

/** Returns the checksums of all files in a version's directory, in the format of sha256sum. */
export function computeChecksums(directory: string): string {
  return readdirSync(directory)
    .filter((name) => name !== checksumFileName && name !== signatureFileName)
    .sort()
    .map((name) => `${computeChecksum(readFileSync(`${directory}/${name}`))}  ${name}\n`)
    .join("");
}

/** Returns the names of the files that are missing from either list of checksums, or that differ. */
export function listDifferences(left: string, right: string): readonly string[] {
  const [leftFiles, rightFiles] = [parseChecksums(left), parseChecksums(right)];
  return [...new Set([...leftFiles.keys(), ...rightFiles.keys()])].filter(
    (name) => leftFiles.get(name) !== rightFiles.get(name),
  );
}

/** Signs the checksum file of a version's directory. Rejects a key that the released CLI would not trust. */
export function signRelease(directory: string, privateKey: string, publicKeys: readonly string[]): void {
  const checksums = readVerifiedChecksums(directory);
  const signature = sign("sha256", checksums, privateKey).toString("base64");
  if (!isSignedBy(publicKeys, checksums, signature))
    throw new Error(
      "the signing key matches none of the public keys. Commit its public key, and build the release again",
    );
  writeFileSync(`${directory}/${signatureFileName}`, `${signature}\n`);
}

/** Throws unless every file in a version's directory is covered by a valid signature. */
export function verifyRelease(directory: string, publicKeys: readonly string[]): void {
  const checksums = readVerifiedChecksums(directory);
  const path = `${directory}/${signatureFileName}`;
  if (!(existsSync(path) && isSignedBy(publicKeys, checksums, readFileSync(path, "utf8"))))
    throw new Error("the release has no valid signature. Run `npm run release:sign`");
}

function readVerifiedChecksums(directory: string): Buffer {
  const path = `${directory}/${checksumFileName}`;
  if (!existsSync(path)) throw new Error(`${path} does not exist. Run \`npm run release\``);
  const checksums = readFileSync(path);
  const changed = listDifferences(String(checksums), computeChecksums(directory));
  if (changed.length > 0) throw new Error(`these files have changed since the build: ${changed.join(", ")}`);
  return checksums;
}
