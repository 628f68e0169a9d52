import { join } from "node:path";
import { CliFailure } from "../failure.ts";
import { dockerFolder, readIfAny, type Tls } from "./tls.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** The endpoint fields of a context's meta.json. */
interface Metadata {
  readonly Endpoints?: { readonly docker?: { readonly Host?: string; readonly SkipTLSVerify?: boolean } };
}

/** Reads the endpoint of a context stored by `docker context create` or `docker context import`. */
export function contextEndpoint(name: string, environment: Environment): { readonly host: string; readonly tls?: Tls } {
  const folder = join(dockerFolder(environment), "contexts");
  // Loaded lazily, because few commands need this module and it slows startup.
  const { createHash } = process.getBuiltinModule("node:crypto");
  const id = createHash("sha256").update(name).digest("hex");
  const text = readIfAny(join(folder, "meta", id, "meta.json"));
  if (text === undefined)
    throw new CliFailure(`docker context "${name}" not found: run \`docker context ls\` to list contexts`);
  const { Host: host = "", SkipTLSVerify: isUnverified } = metadataIn(text, name).Endpoints?.docker ?? {};
  if (isUnverified === true)
    throw new CliFailure(
      `context "${name}" skips TLS verification, which skein does not support: add a CA certificate to the context`,
    );
  const [ca, cert, key] = ["ca.pem", "cert.pem", "key.pem"].map((file) =>
    readIfAny(join(folder, "tls", id, "docker", file)),
  );
  if (ca === undefined) return { host };
  return { host, tls: { ca, ...(cert !== undefined && { cert }), ...(key !== undefined && { key }) } };
}

/** Throws CliError if the context is unusable. */
export function isOverTcp(name: string, environment: Environment): boolean {
  return contextEndpoint(name, environment).host.startsWith("tcp://");
}

/** Returns the context selected by `docker context use`, if it has a TCP endpoint. */
export function currentContext(environment: Environment): string | undefined {
  try {
    const text = readIfAny(join(dockerFolder(environment), "config.json")) ?? "{}";
    const { currentContext: name } = JSON.parse(text) as { readonly currentContext?: string }; // Docker's config format.
    return name && isOverTcp(name, environment) ? name : undefined;
  } catch {
    return undefined; // Commands that need no daemon must work even if Docker's files are invalid.
  }
}

function metadataIn(text: string, name: string): Metadata {
  try {
    return JSON.parse(text) as Metadata; // Docker's format; unknown keys are ignored.
  } catch {
    throw new CliFailure(`the metadata of context "${name}" is not valid JSON: import the context again`);
  }
}
