import { createPrivateKey, createPublicKey, diffieHellman, hkdfSync, randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";

/** A node's X25519 keys in base64. */
export interface KeyPair {
  readonly privateKey: string;
  readonly publicKey: string;
  readonly generation: number;
}

const keyFiles = ["key.json", "secret"] as const;

/** The DER prefix that precedes the 32 key bytes. */
const derPrefix = { pkcs8: "302e020100300506032b656e04220420", spki: "302a300506032b656e032100" } as const;

/** Generates a key pair and stores it in the directory, replacing any previous key pair. */
export function createKeyPair(directory: string, generation: number): KeyPair {
  const bytes = randomBytes(32);
  // Clamp the private key as WireGuard does, so that the device later reports exactly the same key.
  bytes.writeUInt8(bytes.readUInt8(0) & 248, 0);
  bytes.writeUInt8((bytes.readUInt8(31) & 127) | 64, 31);
  const privateKey = bytes.toString("base64");
  const encoded = createPublicKey(createPrivateKey(der("pkcs8", privateKey))).export({ format: "der", type: "spki" });
  const pair = { privateKey, publicKey: encoded.subarray(-32).toString("base64"), generation };
  store(directory, "key.json", JSON.stringify(pair));
  return pair;
}

export function readKeyPair(directory: string): KeyPair | undefined {
  try {
    // The cast is safe because only createKeyPair writes this file.
    return JSON.parse(readFileSync(`${directory}/key.json`, "utf8")) as KeyPair;
  } catch {
    return undefined; // No key has been created yet.
  }
}

/**
 * Returns the swarm's encryption secret, and stores it next to the private key. The secret needs its own file, because
 * the assignments on disk do not contain it.
 */
export function persistSecret(directory: string, assigned: string): string | undefined {
  const storedSecret = existsSync(`${directory}/secret`) ? readFileSync(`${directory}/secret`, "utf8") : undefined;
  if (assigned === "" || assigned === storedSecret) return storedSecret;
  store(directory, "secret", assigned);
  return assigned;
}

/** Replaces the keys in `to`, and leaves `from` as an empty directory. */
export function moveKeys(from: string, to: string): void {
  mkdirSync(from, { recursive: true, mode: 0o700 });
  for (const name of keyFiles) {
    if (existsSync(`${from}/${name}`)) store(to, name, readFileSync(`${from}/${name}`, "utf8"));
    rmSync(`${from}/${name}`, { force: true });
  }
}

/** Copies the keys, unless `to` has its own. A new key would interrupt the traffic until a leader has distributed it. */
export function adoptKeys(from: string, to: string): void {
  for (const name of keyFiles) {
    if (existsSync(`${from}/${name}`) && !existsSync(`${to}/${name}`))
      store(to, name, readFileSync(`${from}/${name}`, "utf8"));
  }
}

function store(directory: string, name: string, content: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  writeFileSync(`${directory}/${name}.new`, content, { mode: 0o600, flush: true });
  renameSync(`${directory}/${name}.new`, `${directory}/${name}`);
}

/**
 * Returns a function that derives the preshared key for a peer. That function returns undefined if the peer's public
 * key is invalid. Both nodes derive the same key, and no third party can derive it:
 * - Managers and other nodes do not have the private key of either node.
 * - An outside attacker lacks the swarm's secret, and so could not derive the key even after breaking X25519.
 */
export function createPresharedKeyDeriver(keyPair: KeyPair, secret: string): (publicKey: string) => string | undefined {
  const privateKey = createPrivateKey(der("pkcs8", keyPair.privateKey));
  return (peerKey) => {
    try {
      const sharedSecret = diffieHellman({ privateKey, publicKey: createPublicKey(der("spki", peerKey)) });
      return Buffer.from(hkdfSync("sha256", sharedSecret, secret, "skein preshared key", 32)).toString("base64");
    } catch {
      return undefined; // The key is a low-order point, which no legitimate node uses.
    }
  };
}

function der<Type extends keyof typeof derPrefix>(type: Type, key: string): { key: Buffer; format: "der"; type: Type } {
  return { key: Buffer.concat([Buffer.from(derPrefix[type], "hex"), Buffer.from(key, "base64")]), format: "der", type };
}
