import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isInMemory } from "../../base/io/is-in-memory.ts";
import type { SignedServerCertificate } from "../../manager/ca/io/server-certificate.ts";
import type { Credentials } from "../../manager/io/rpc/trust.ts";

export interface IssuedServerCertificate extends SignedServerCertificate {
  readonly clusterId: string;
  /** Identifies the names, root CA and chain that the certificate was issued for. */
  readonly purpose: string;
}

interface StoredCredentials {
  /** The certificate that the node's worker uses to open its session while the manager is locked. */
  readonly session: Credentials;
  /** The server certificate for the API's TCP listener. */
  readonly api: IssuedServerCertificate;
}

/**
 * The keys that a manager needs while it is waiting for its unlock key. These keys are stored only in a tmpfs, so they
 * survive a restart of skeind but are never written to disk.
 */
export class MemoryCredentials {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Reads a stored entry. Returns undefined after a reboot, which clears the tmpfs. */
  read<Name extends keyof StoredCredentials>(name: Name): StoredCredentials[Name] | undefined {
    try {
      // The cast is safe because only write() creates this file.
      return JSON.parse(readFileSync(this.#getPath(name), "utf8")) as StoredCredentials[Name];
    } catch (error) {
      if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
      throw error;
    }
  }

  /** Returns false, and stores nothing, if the directory is not in a tmpfs. */
  write<Name extends keyof StoredCredentials>(name: Name, entry: StoredCredentials[Name]): boolean {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
    if (!isInMemory(this.#directory)) return false;
    const path = this.#getPath(name);
    writeFileSync(`${path}.new`, JSON.stringify(entry), { mode: 0o600 });
    renameSync(`${path}.new`, path);
    return true;
  }

  clear(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #getPath(name: keyof StoredCredentials): string {
    return join(this.#directory, `${name}.json`);
  }
}
