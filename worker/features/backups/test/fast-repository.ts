import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { createKeyFile, encrypt } from "../restic/key-file.ts";

/** Creates an empty restic repository without `restic init`, which takes seconds to calibrate its key derivation. */
export function createFastRepository(path: string, password: string): void {
  for (const name of ["data", "index", "keys", "locks", "snapshots"]) mkdirSync(`${path}/${name}`, { recursive: true });
  const master = randomBytes(64);
  const encode = (start: number, end: number): string => master.subarray(start, end).toString("base64");
  const masterKey = { encrypt: encode(0, 32), mac: { k: encode(32, 48), r: encode(48, 64) } };
  const { id, content } = createKeyFile(password, JSON.stringify(masterKey));
  writeFileSync(`${path}/keys/${id}`, content);
  const config = { version: 2, id: randomBytes(32).toString("hex"), chunker_polynomial: "3f337c4cb46f01" };
  writeFileSync(`${path}/config`, encrypt(master, JSON.stringify(config)));
}
