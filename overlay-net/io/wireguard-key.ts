import { createPrivateKey, createPublicKey, diffieHellman, hkdfSync, randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";

/** A node's X25519 keys in base64. */
export interface KeyPair {
  readonly privateKey: string;
  readonly publicKey: string;
  readonly generation: number;
}

/** What comes before the 32 bytes of a key in DER. */
const derPrefix = { pkcs8: "302e020100300506032b656e04220420", spki: "302a300506032b656e032100" } as const;

/** Makes a key pair, which replaces the one in the folder. */
export function createKeyPair(folder: string, generation: number): KeyPair {
  const bytes = randomBytes(32);
  // Clamped as WireGuard does it, so that the device shows the very key that it was given.
  bytes.writeUInt8(bytes.readUInt8(0) & 248, 0);
  bytes.writeUInt8((bytes.readUInt8(31) & 127) | 64, 31);
  const privateKey = bytes.toString("base64");
  const encoded = createPublicKey(createPrivateKey(der("pkcs8", privateKey))).export({ format: "der", type: "spki" });
  const pair = { privateKey, publicKey: encoded.subarray(-32).toString("base64"), generation };
  store(folder, "key.json", JSON.stringify(pair));
  return pair;
}

export function readKeyPair(folder: string): KeyPair | undefined {
  try {
    return JSON.parse(readFileSync(`${folder}/key.json`, "utf8")) as KeyPair; // Only createKeyPair writes it.
  } catch {
    return undefined; // There is none yet, or the machine has restarted.
  }
}

/**
 * Returns the swarm's secret, and keeps it beside the key, because assignments that were read from a disk have an empty one. Undefined from
 * a reboot until a leader is reached.
 */
export function keepSecret(folder: string, assigned: string): string | undefined {
  const kept = existsSync(`${folder}/secret`) ? readFileSync(`${folder}/secret`, "utf8") : undefined;
  if (assigned === "" || assigned === kept) return kept;
  store(folder, "secret", assigned);
  return assigned;
}

function store(folder: string, name: string, content: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(`${folder}/${name}.new`, content, { mode: 0o600 });
  renameSync(`${folder}/${name}.new`, `${folder}/${name}`);
}

/**
 * Returns the function that gives the preshared key with another node, or undefined if its public key is unusable. Both nodes compute the
 * same. Managers and other nodes lack the private keys for it; an outsider who could break X25519 lacks the swarm's secret.
 */
export function presharedKeys(own: KeyPair, secret: string): (publicKey: string) => string | undefined {
  const privateKey = createPrivateKey(der("pkcs8", own.privateKey));
  return (other) => {
    try {
      const shared = diffieHellman({ privateKey, publicKey: createPublicKey(der("spki", other)) });
      return Buffer.from(hkdfSync("sha256", shared, secret, "skein preshared key", 32)).toString("base64");
    } catch {
      return undefined; // A point of low order, which no honest node has.
    }
  };
}

function der<Type extends keyof typeof derPrefix>(type: Type, key: string): { key: Buffer; format: "der"; type: Type } {
  return { key: Buffer.concat([Buffer.from(derPrefix[type], "hex"), Buffer.from(key, "base64")]), format: "der", type };
}
