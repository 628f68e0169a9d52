import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);
const newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"];

/** Creates the CA certificate and key files for one cluster. */
export async function createCa(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  const files = ["-keyout", join(directory, "ca.key"), "-out", join(directory, "ca.pem")];
  await run("openssl", ["req", "-x509", ...newKey, "-subj", "/CN=raft-ts kill test", ...files]);
}

/**
 * Issues a member's certificate. When the member acts as a client, the common name identifies it. When it acts as a
 * server, the DNS name matches all server names that peers use for it (see `callName`).
 */
export async function issueCertificate(directory: string, id: number): Promise<void> {
  const authority = ["-CA", join(directory, "ca.pem"), "-CAkey", join(directory, "ca.key")];
  const subject = ["-subj", `/CN=${commonName(id)}`, "-addext", `subjectAltName=DNS:*.to-${id}.raft.test`];
  const files = ["-keyout", join(directory, `${id}.key`), "-out", join(directory, `${id}.pem`)];
  await run("openssl", ["req", "-x509", ...newKey, ...authority, ...subject, ...files]);
}

export function readCertificates(
  directory: string,
  id: number,
): { readonly authority: Buffer; readonly key: Buffer; readonly certificate: Buffer } {
  const read = (name: string): Buffer => readFileSync(join(directory, name));
  return { authority: read("ca.pem"), key: read(`${id}.key`), certificate: read(`${id}.pem`) };
}

export function commonName(id: number): string {
  return `member-${id}`;
}

/**
 * Returns the TLS server name that one member uses to connect to another. The proxy reads this name from the
 * ClientHello.
 */
export function callName(from: number, to: number): string {
  return `from-${from}.to-${to}.raft.test`;
}

/** Extracts the calling member's ID from the TLS server name. */
export function parseCallerId(first: Buffer): number | undefined {
  const found = /from-(\d+)\.to-\d+\.raft\.test/.exec(first.toString("latin1"));
  return found === null ? undefined : Number(found[1]);
}
