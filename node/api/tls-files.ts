import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { getErrorMessage } from "../../base/error.ts";
import type { ServerCertificate } from "../../manager/api/http/tls-server.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { TlsFiles } from "./remote-settings.ts";

/**
 * Reads the certificates in a PEM file. If the file contains no certificate, throws SkeinError BAD_REQUEST with the
 * path in the message.
 */
export async function readCertificates(path: string): Promise<readonly X509Certificate[]> {
  const blocks = (await read(path)).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  if (blocks === null) throw invalidFile(path, "the file contains no PEM certificate");
  return parseOrReject(path, () => blocks.map((block) => new X509Certificate(block)));
}

/**
 * Reads the server's certificate and key, and checks that they match. On failure, throws SkeinError BAD_REQUEST with
 * the path in the message.
 */
export async function readServerCertificate(paths: NonNullable<TlsFiles["server"]>): Promise<ServerCertificate> {
  const [leaf] = await readCertificates(paths.certificate);
  const [cert, key] = [await read(paths.certificate), await read(paths.key)];
  const privateKey = parseOrReject(paths.key, () => createPrivateKey(key));
  if (leaf?.checkPrivateKey(privateKey) === true) return { cert, key };
  throw invalidFile(paths.key, `the key does not match the certificate in ${paths.certificate}`);
}

async function read(path: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    throw invalidFile(path, getErrorMessage(error));
  }
}

function parseOrReject<Value>(path: string, parse: () => Value): Value {
  try {
    return parse();
  } catch (error) {
    throw invalidFile(path, getErrorMessage(error));
  }
}

function invalidFile(path: string, reason: string): SkeinError {
  return new SkeinError("BAD_REQUEST", { reason: `failed to load TLS file ${path}: ${reason}` });
}
