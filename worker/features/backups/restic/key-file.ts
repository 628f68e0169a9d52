import { createCipheriv, hash, randomBytes, scryptSync } from "node:crypto";

/*
 * Writes restic's key file, whose format is part of restic's design document. restic makes scrypt take half a second,
 * in every command, to slow down the guessing of passwords. Skein's passwords have 256 random bits and cannot be
 * guessed, but restic has no option for a lower cost.
 */

const parameters = { N: 1_024, r: 8, p: 1 };

export interface KeyFile {
  readonly id: string;
  readonly content: string;
}

/** `masterKey` is the JSON that `restic cat masterkey` prints. */
export function createKeyFile(password: string, masterKey: string): KeyFile {
  const salt = randomBytes(64);
  const data = encrypt(scryptSync(password, salt, 64, parameters), masterKey).toString("base64");
  const owner = { created: new Date().toISOString(), username: "root", hostname: "skein" };
  const content = JSON.stringify({ ...owner, kdf: "scrypt", ...parameters, salt: salt.toString("base64"), data });
  return { id: hash("sha256", content), content };
}

/** AES-256-CTR with Poly1305-AES, which Node.js lacks. restic checks the result whenever it opens the file. */
export function encrypt(key: Buffer, plaintext: string): Buffer {
  const nonce = randomBytes(16);
  const text = createCipheriv("aes-256-ctr", key.subarray(0, 32), nonce).update(plaintext);
  const r = toNumber(key.subarray(48)) & 0x0ffffffc0ffffffc0ffffffc0fffffffn;
  let sum = 0n;
  for (let offset = 0; offset < text.length; offset += 16)
    sum = ((sum + toNumber(Buffer.from([...text.subarray(offset, offset + 16), 1]))) * r) % (2n ** 130n - 5n);
  sum += toNumber(createCipheriv("aes-128-ecb", key.subarray(32, 48), null).update(nonce));
  const mac = Buffer.from(BigInt.asUintN(128, sum).toString(16).padStart(32, "0"), "hex").reverse();
  return Buffer.concat([nonce, text, mac]);
}

function toNumber(littleEndian: Buffer): bigint {
  return BigInt(`0x${Buffer.from(littleEndian).reverse().toString("hex")}`);
}
