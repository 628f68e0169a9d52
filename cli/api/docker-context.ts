import { join } from "node:path";
import { CliError } from "../error.ts";
import { getDockerConfigDirectory, readFileIfExists, type Tls } from "./tls.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** The endpoint fields in the meta.json file of a Docker context. */
interface Metadata {
  readonly Endpoints?: { readonly docker?: { readonly Host?: string; readonly SkipTLSVerify?: boolean } };
}

/** Reads the endpoint of a context stored by `docker context create` or `docker context import`. */
export function readContextEndpoint(
  name: string,
  environment: Environment,
): { readonly host: string; readonly tls?: Tls } {
  const directory = join(getDockerConfigDirectory(environment), "contexts");
  // Loaded lazily, because few commands need this module and it slows startup.
  const { createHash } = process.getBuiltinModule("node:crypto");
  const id = createHash("sha256").update(name).digest("hex");
  const text = readFileIfExists(join(directory, "meta", id, "meta.json"));
  if (text === undefined)
    throw new CliError(`docker context "${name}" not found: run \`docker context ls\` to list contexts`);
  const { Host: host = "", SkipTLSVerify: isUnverified } = parseMetadata(text, name).Endpoints?.docker ?? {};
  if (isUnverified === true)
    throw new CliError(
      `context "${name}" skips TLS verification, which skein does not support: add a CA certificate to the context`,
    );
  const [ca, cert, key] = ["ca.pem", "cert.pem", "key.pem"].map((file) =>
    readFileIfExists(join(directory, "tls", id, "docker", file)),
  );
  if (ca === undefined) return { host };
  return { host, tls: { ca, ...(cert !== undefined && { cert }), ...(key !== undefined && { key }) } };
}

/** Returns whether the Docker context has a TCP endpoint. Throws CliError if the context is missing or invalid. */
export function isTcpContext(name: string, environment: Environment): boolean {
  return readContextEndpoint(name, environment).host.startsWith("tcp://");
}

/** Returns the context selected by `docker context use`, if it has a TCP endpoint. */
export function currentContext(environment: Environment): string | undefined {
  try {
    const text = readFileIfExists(join(getDockerConfigDirectory(environment), "config.json")) ?? "{}";
    // The cast follows the format of Docker's config.json.
    const { currentContext: name } = JSON.parse(text) as { readonly currentContext?: string };
    return name && isTcpContext(name, environment) ? name : undefined;
  } catch {
    return undefined; // Commands that need no daemon must work even if Docker's files are invalid.
  }
}

function parseMetadata(text: string, name: string): Metadata {
  try {
    return JSON.parse(text) as Metadata; // The cast follows Docker's file format. Unknown keys are ignored.
  } catch {
    throw new CliError(`the metadata of context "${name}" is not valid JSON: import the context again`);
  }
}
