import { basename, resolve } from "node:path";
import type { Swarm } from "../../model/api/responses.ts";
import { readIfAny } from "../api/tls.ts";
import type { Context } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { newClientCertificate } from "./certificate.ts";
import { type ClientFiles, contextArchive, writeFolder, writeNew } from "./files.ts";
import { type GrantRequest, submitGrant, variablesFor } from "./request.ts";

/** Writes a directory for DOCKER_CERT_PATH. */
export async function grantFolder(context: Context, request: GrantRequest, ca: string, output?: string): Promise<void> {
  const folder = resolve(context.directory, output ?? request.name);
  await grantFiles(context, request, ca, (files) => writeFolder(folder, files));
  const use = `export ${variablesFor(request.hosts[0], `~/${basename(folder)}`)}\n  docker service ls`;
  explain(context, request, { what: folder, where: "home directory", use });
}

/** Writes an archive for `docker context import`. */
export async function grantContext(context: Context, request: GrantRequest, ca: string, file: string): Promise<void> {
  const path = resolve(context.directory, file);
  await grantFiles(context, request, ca, (files) => writeNew(path, archiveOf(request, files)));
  const use = `docker context import skein ${basename(path)}\n  docker --context skein service ls`;
  explain(context, request, { what: path, where: "computer", use });
}

/** Writes the context archive to stdout and all messages to stderr. */
export async function pipeContext(context: Context, request: GrantRequest, ca: string): Promise<void> {
  let archive = "";
  await grantFiles(context, request, ca, (files) => {
    archive = archiveOf(request, files).toString("latin1"); // The archive contains only ASCII (PEM and JSON).
    return () => undefined;
  });
  context.terminal.warn(`${request.sentence}\n`);
  context.terminal.exact.print(archive);
}

/**
 * Generates a certificate and saves it with `write` before submitting the grant, so that a failed write leaves the
 * previous grant intact. `write` returns an undo function.
 */
async function grantFiles(
  context: Context,
  request: GrantRequest,
  ca: string,
  write: (files: ClientFiles) => () => void,
): Promise<void> {
  const validity = { notBefore: context.now(), notAfter: request.expiresAt };
  const { certificate, key, digest } = newClientCertificate(request.name, validity);
  const undo = write({ "ca.pem": ca, "cert.pem": certificate, "key.pem": key });
  try {
    await submitGrant(context, request, { Kind: "certificate", Digest: digest });
  } catch (error) {
    undo();
    throw error;
  }
}

/** Returns the CA certificate from `file`, or the swarm's root CA certificate by default. */
export async function caFor({ api, directory }: Context, file: string | undefined): Promise<string> {
  if (file !== undefined) return certificatesIn(resolve(directory, file));
  const { TLSInfo } = await api.get<Swarm>("/swarm");
  if (TLSInfo.TrustRoot === undefined)
    throw new CliFailure("the managers did not return their root CA certificate: specify it with --ca");
  return TLSInfo.TrustRoot;
}

/** Extracts only the certificates, because the file may also contain comments or a private key. */
function certificatesIn(path: string): string {
  const text = readIfAny(path) ?? "";
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g);
  if (blocks === null) throw new CliFailure(`invalid --ca: no PEM certificate found in ${path}`);
  return `${blocks.join("\n")}\n`;
}

function archiveOf({ name, hosts: [host] }: GrantRequest, files: ClientFiles): Buffer {
  return contextArchive(host, `Skein (user ${name})`, files);
}

interface Explanation {
  readonly what: string;
  /** Where the user should move the credentials. */
  readonly where: string;
  readonly use: string;
}

function explain({ terminal }: Context, request: GrantRequest, { what, where, use }: Explanation): void {
  const { name, sentence, hosts } = request;
  const others = hosts.length === 1 ? "" : `\nOther addresses: ${hosts.slice(1).join(" ")}\n`;
  terminal.print(
    `${sentence}\nMove ${what} to ${name}'s ${where} and do not keep a copy: anyone with these credentials has access. ` +
      `Then run:\n\n  ${use}\n${others}`,
  );
}
