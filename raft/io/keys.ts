import { createHash, createSecretKey, hkdfSync, type KeyObject } from "node:crypto";
import { OptionInvalidError } from "./errors.ts";

/** The length of an encryption key in bytes. */
export const keyBytes = 32;

/** An encryption key of 32 bytes; undefined for files that are not encrypted. */
export type Key = Uint8Array | undefined;

/** The key name used for unencrypted files. */
export const plain = "plain";

/**
 * A previous encryption key that is needed to read older files. The value "plain" means that some files are
 * unencrypted.
 */
export type OlderKey = Uint8Array | typeof plain;

/**
 * The keys for one data directory. New files use the current key. The header of each file identifies the key that the
 * file was written with.
 */
export class KeyRing {
  #current: Key;
  #currentName: string;
  readonly #keysByName = new Map<string, Key>();

  constructor(current: Key, older: readonly OlderKey[] = []) {
    for (const key of older) this.#add(key === plain ? undefined : key);
    this.#current = current;
    this.#currentName = this.#add(current);
  }

  get current(): Key {
    return this.#current;
  }

  get currentName(): string {
    return this.#currentName;
  }

  /** The names of all known keys. */
  get names(): readonly string[] {
    return [...this.#keysByName.keys()];
  }

  /** Finds a key by the ID in a file header. */
  find(id: Buffer): { readonly key: Key } | undefined {
    const name = keyName(id);
    return this.#keysByName.has(name) ? { key: this.#keysByName.get(name) } : undefined;
  }

  /** Makes `key` the current key. The previous key is kept for reading older files. */
  rotate(key: Uint8Array): void {
    this.#current = key;
    this.#currentName = this.#add(key);
  }

  #add(key: Key): string {
    const name = keyName(keyIdOf(key));
    this.#keysByName.set(name, key);
    return name;
  }
}

/**
 * Returns the key ID that is stored in file headers. The key cannot be derived from the ID. An ID of eight zero bytes
 * means that the file is unencrypted.
 */
export function keyIdOf(key: Key): Buffer {
  if (key === undefined) return Buffer.alloc(8);
  requireKey(key);
  return createHash("sha256").update("raft-ts key id").update(key).digest().subarray(0, 8);
}

/** Returns the name of a key as it appears in `keysInUse` and in errors. The name does not reveal the key. */
export function nameOfKey(key: Uint8Array): string {
  return keyName(keyIdOf(key));
}

/** Throws OptionInvalidError unless the key has the right length. */
export function requireKey(key: Uint8Array): void {
  if (key.byteLength === keyBytes) return;
  throw new OptionInvalidError({ option: "newKey", why: `must be ${keyBytes} bytes long, got ${key.byteLength}` });
}

/** Formats a key ID as a string. */
export function keyName(id: Buffer): string {
  return id.equals(Buffer.alloc(8)) ? plain : id.toString("hex");
}

/**
 * Derives a per-file key from the encryption key and the file's salt. Because each file has its own key, the frame
 * number is safe to use as the nonce.
 *
 * Returns a KeyObject for speed. If the key were passed as raw bytes, each cipher would create its own KeyObject. That
 * takes three times as long as encrypting a small record.
 */
export function fileKey(key: Key, salt: Buffer): KeyObject | undefined {
  if (key === undefined) return undefined;
  return createSecretKey(Buffer.from(hkdfSync("sha256", key, salt, "raft-ts file", 32)));
}
