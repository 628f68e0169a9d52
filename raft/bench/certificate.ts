import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Certificate {
  readonly keyFile: string;
  readonly certificateFile: string;
}

/**
 * Returns the TLS server name (SNI) that a member sends when it opens a connection. `dialer` names that member. SNI is
 * unencrypted, so the link proxy can use it to identify the caller. The benchmark's certificate is valid for all of
 * these server names.
 */
export function getServerName(dialer: string): string {
  return `${dialer}.raft.bench`;
}

/** Creates one self-signed certificate that all peers and clients use as both identity and CA. */
export function createCertificate(directory: string): Certificate {
  const keyFile = join(directory, "key.pem");
  const certificateFile = join(directory, "certificate.pem");
  const names = "subjectAltName=DNS:*.raft.bench,IP:127.0.0.1";
  const name = ["-subj", "/CN=raft.bench", "-addext", names];
  const curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"];
  const files = ["-keyout", keyFile, "-out", certificateFile];
  execFileSync("openssl", ["req", "-x509", ...curve, ...name, ...files], { stdio: "ignore" });
  return { keyFile, certificateFile };
}

export function readCertificate(paths: Certificate): { readonly key: Buffer; readonly certificate: Buffer } {
  return { key: readFileSync(paths.keyFile), certificate: readFileSync(paths.certificateFile) };
}
