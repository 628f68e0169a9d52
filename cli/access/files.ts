import { existsSync, mkdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createTar } from "../../base/tar.ts";
import { CliFailure } from "../failure.ts";

/** What a client needs for TLS, all PEM, by the names under which Docker's clients look for it. */
export interface ClientFiles {
  readonly "ca.pem": string;
  readonly "cert.pem": string;
  readonly "key.pem": string;
}

/** Writes a new file that only its owner can read. Returns what removes it again. */
export function writeNew(path: string, content: string | Buffer): () => void {
  try {
    writeFileSync(path, content, { flag: "wx", mode: 0o600, flush: true });
  } catch (error) {
    if (existsSync(path)) throw new CliFailure(`${path} exists already: remove it, or choose another place`);
    throw new CliFailure(`cannot write ${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
  return () => rmSync(path);
}

/** Writes a folder for DOCKER_CERT_PATH. Returns what removes it again. */
export function writeFolder(folder: string, files: ClientFiles): () => void {
  const undoing: (() => void)[] = [];
  const undo = (): void => {
    for (const step of undoing.toReversed()) step();
  };
  try {
    if (!existsSync(folder)) {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      undoing.push(() => rmdirSync(folder));
    }
    for (const [name, content] of Object.entries(files)) undoing.push(writeNew(join(folder, name), content));
  } catch (error) {
    undo();
    if (error instanceof CliFailure) throw error;
    throw new CliFailure(`cannot make ${folder}: ${error instanceof Error ? error.message : String(error)}`);
  }
  return undo;
}

/** The archive that `docker context export` would write for a context with this host. */
export function contextArchive(host: string, description: string, files: ClientFiles): Buffer {
  const metadata = {
    Name: "skein", // Whoever imports the context gives it a name.
    Metadata: { Description: description },
    Endpoints: { docker: { Host: host, SkipTLSVerify: false } },
  };
  return createTar([
    { kind: "file", path: "meta.json", content: Buffer.from(JSON.stringify(metadata)) },
    ...Object.entries(files).map(([name, content]) => ({
      kind: "file" as const,
      path: `tls/docker/${name}`,
      content: Buffer.from(content),
      mode: 0o600,
    })),
  ]);
}
