import { join } from "node:path";
import { CliFailure } from "../failure.ts";
import { dockerFolder, readIfAny, type Tls } from "./tls.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** What a context's meta.json says of its endpoint. */
interface Metadata {
  readonly Endpoints?: { readonly docker?: { readonly Host?: string; readonly SkipTLSVerify?: boolean } };
}

/** Where a docker context leads, as `docker context create` or `docker context import` has stored it. */
export function contextEndpoint(name: string, environment: Environment): { readonly host: string; readonly tls?: Tls } {
  const folder = join(dockerFolder(environment), "contexts");
  // Not imported: hardly any command needs it, and loading it takes time.
  const { createHash } = process.getBuiltinModule("node:crypto");
  const id = createHash("sha256").update(name).digest("hex");
  const text = readIfAny(join(folder, "meta", id, "meta.json"));
  if (text === undefined)
    throw new CliFailure(`there is no docker context "${name}": \`docker context ls\` lists them`);
  const { Host: host = "", SkipTLSVerify: isUnverified } = metadataIn(text, name).Endpoints?.docker ?? {};
  if (isUnverified === true) throw new CliFailure(`context "${name}" trusts every server: skein wants its ca.pem`);
  const [ca, cert, key] = ["ca.pem", "cert.pem", "key.pem"].map((file) =>
    readIfAny(join(folder, "tls", id, "docker", file)),
  );
  if (ca === undefined) return { host };
  return { host, tls: { ca, ...(cert !== undefined && { cert }), ...(key !== undefined && { key }) } };
}

/** Throws CliFailure for a context that cannot be used. */
export function isOverTcp(name: string, environment: Environment): boolean {
  return contextEndpoint(name, environment).host.startsWith("tcp://");
}

/** The context of `docker context use`, if it leads somewhere over TCP. */
export function currentContext(environment: Environment): string | undefined {
  try {
    const text = readIfAny(join(dockerFolder(environment), "config.json")) ?? "{}";
    const { currentContext: name } = JSON.parse(text) as { readonly currentContext?: string }; // Docker's own file.
    return name && isOverTcp(name, environment) ? name : undefined;
  } catch {
    return undefined; // Commands that need no daemon must work, whatever docker's files are like.
  }
}

function metadataIn(text: string, name: string): Metadata {
  try {
    return JSON.parse(text) as Metadata; // Docker's own file; unknown keys are ignored.
  } catch {
    throw new CliFailure(`the file of context "${name}" is not JSON: import the context again`);
  }
}
