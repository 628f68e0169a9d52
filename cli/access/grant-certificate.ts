import { basename, resolve } from "node:path";
import type { Swarm } from "../../model/api/responses.ts";
import { readIfAny } from "../api/tls.ts";
import type { Context } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { newClientCertificate } from "./certificate.ts";
import { type ClientFiles, contextArchive, writeFolder, writeNew } from "./files.ts";
import { type GrantRequest, submitGrant, variablesFor } from "./request.ts";

/** Writes a folder for DOCKER_CERT_PATH. */
export async function grantFolder(context: Context, request: GrantRequest, ca: string, output?: string): Promise<void> {
  const folder = resolve(context.directory, output ?? request.name);
  await grantFiles(context, request, ca, (files) => writeFolder(folder, files));
  const use = `export ${variablesFor(request.hosts[0], `~/${basename(folder)}`)}\n  docker service ls`;
  explain(context, request, { what: folder, where: "home folder", use });
}

/** Writes an archive for `docker context import`. */
export async function grantContext(context: Context, request: GrantRequest, ca: string, file: string): Promise<void> {
  const path = resolve(context.directory, file);
  await grantFiles(context, request, ca, (files) => writeNew(path, archiveOf(request, files)));
  const use = `docker context import skein ${basename(path)}\n  docker --context skein service ls`;
  explain(context, request, { what: path, where: "machine", use });
}

/** Writes the same archive to standard output, and all else elsewhere. */
export async function pipeContext(context: Context, request: GrantRequest, ca: string): Promise<void> {
  let archive = "";
  await grantFiles(context, request, ca, (files) => {
    archive = archiveOf(request, files).toString("latin1"); // PEM and JSON, which are ASCII.
    return () => undefined;
  });
  context.terminal.warn(`${request.sentence}\n`);
  context.terminal.exact.print(archive);
}

/**
 * Makes a certificate, lets `write` keep it, and only then asks the managers: if there is no room for the files, what
 * the name was granted before still works. `write` returns what undoes it.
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

/** The swarm's root certificate, or that of the file that a user names. */
export async function caFor({ api, directory }: Context, file: string | undefined): Promise<string> {
  if (file !== undefined) return certificatesIn(resolve(directory, file));
  const { TLSInfo } = await api.get<Swarm>("/swarm");
  if (TLSInfo.TrustRoot === undefined)
    throw new CliFailure("the managers do not tell their root certificate: use --ca");
  return TLSInfo.TrustRoot;
}

/** Without whatever else is in the file: some have comments, and some a private key. */
function certificatesIn(path: string): string {
  const text = readIfAny(path) ?? "";
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[A-Za-z0-9+/=\s]+-----END CERTIFICATE-----/g);
  if (blocks === null) throw new CliFailure(`--ca: there is no certificate in PEM form in ${path}`);
  return `${blocks.join("\n")}\n`;
}

function archiveOf({ name, hosts: [host] }: GrantRequest, files: ClientFiles): Buffer {
  return contextArchive(host, `Skein, as ${name}`, files);
}

interface Explanation {
  readonly what: string;
  /** Where it is to be moved. */
  readonly where: string;
  readonly use: string;
}

function explain({ terminal }: Context, request: GrantRequest, { what, where, use }: Explanation): void {
  const { name, sentence, hosts } = request;
  const others = hosts.length === 1 ? "" : `\nOther addresses: ${hosts.slice(1).join(" ")}\n`;
  terminal.print(
    `${sentence}\nMove ${what} to ${name}'s ${where}, and keep no copy: whoever has it has the access. ` +
      `There:\n\n  ${use}\n${others}`,
  );
}
