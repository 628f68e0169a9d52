import { existsSync, mkdirSync, readdirSync, realpathSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { CliError } from "../../client/error.ts";
import type { ClientFiles } from "../access/files.ts";
import { getContextDirectory, managersKey, readContextEndpoint } from "../api/docker-context.ts";
import { getDockerConfigDirectory, readFileIfExists } from "../api/tls.ts";
import type { Context } from "../command.ts";
import { formatSshUrl, parseSshAddress, type SshAddress, skeinSocket } from "../ssh/address.ts";

/* Writes Docker contexts in the docker CLI's own format, so that both CLIs share them. */

type Environment = Context["environment"];
type JsonObject = Readonly<Record<string, unknown>>;

/** The metadata field that names the previous local context. The docker CLI ignores this field, but preserves it. */
const localContextKey = "SkeinLocalContext";
/** The metadata field that marks the contexts of `skein login`. */
const loginKey = "SkeinLogin";

export function hasContext(name: string, environment: Environment): boolean {
  return existsSync(getMetadataPath(name, environment));
}

/** Returns the managers of the context, or undefined if there is no SSH context with this name. */
export function readSshContext(name: string, environment: Environment): readonly SshAddress[] | undefined {
  if (!hasContext(name, environment)) return undefined;
  const { host, otherHosts = [] } = readContextEndpoint(name, environment);
  return host.startsWith("ssh://") ? [host, ...otherHosts].map(parseSshAddress) : undefined;
}

/** Creates an SSH context, or replaces its managers. The docker CLI uses only the first manager. */
export function writeSshContext(name: string, managers: readonly SshAddress[], environment: Environment): void {
  checkContextName(name);
  if (hasContext(name, environment) && !readContextEndpoint(name, environment).host.startsWith("ssh://"))
    throw new CliError(`context "${name}" already exists and does not use SSH: choose another name`);
  // Include the socket path. Without it, the docker CLI would connect to the host's Docker Engine instead of skeind.
  const hosts = [...new Set(managers.map((address) => formatSshUrl({ socket: skeinSocket, ...address })))];
  if (hosts.length === 0) throw new CliError(`context "${name}" needs at least one manager`);
  const path = getMetadataPath(name, environment);
  writeJson(path, {
    Name: name,
    Metadata: { Description: "Skein cluster", ...Object(readJson(path)["Metadata"]), [managersKey]: hosts },
    Endpoints: { docker: { Host: hosts[0], SkipTLSVerify: false } },
  });
}

function checkContextName(name: string): void {
  // The docker CLI applies the same rule to context names.
  if (!/^[a-zA-Z0-9][\w.+-]+$/.test(name) || name === "default") {
    const namingRule =
      'use two or more letters, digits and "_.+-", starting with a letter or digit. "default" is reserved';
    throw new CliError(`invalid context name "${name}": ${namingRule}`);
  }
}

/** Returns the context that `skein login` has created for this manager, preferably the current context. */
export function findLoginContext(host: string, environment: Environment): string | undefined {
  return [readCurrentContextName(environment), ...listContextNames(environment)].find(
    (name) => isLoginContext(name, environment) && readContextEndpoint(name, environment).host === host,
  );
}

/** Throws if a session would overwrite a context with permanent credentials. */
export function checkLoginContextName(name: string, environment: Environment): void {
  checkContextName(name);
  if (hasContext(name, environment) && !isLoginContext(name, environment))
    throw new CliError(
      `context "${name}" already exists and was not created by \`skein login\`: choose another --name`,
    );
}

export function writeLoginContext(name: string, host: string, files: ClientFiles, environment: Environment): void {
  const directory = join(getContextDirectory(name, "tls", environment), "docker");
  for (const [file, content] of Object.entries(files)) replaceFile(join(directory, file), content);
  const path = getMetadataPath(name, environment);
  writeJson(path, {
    Name: name,
    Metadata: { Description: "Skein session", ...Object(readJson(path)["Metadata"]), [loginKey]: true },
    Endpoints: { docker: { Host: host, SkipTLSVerify: false } },
  });
}

function isLoginContext(name: string, environment: Environment): boolean {
  return Object(readJson(getMetadataPath(name, environment))["Metadata"])[loginKey] === true;
}

/**
 * Selects the context as the current context for both the skein and docker CLIs. A remote context records the local
 * context that it replaces, so that builds keep using the same engine.
 */
export function useContext(name: string, environment: Environment): void {
  if (name !== "default") requireContext(name, environment);
  const localName = readLocalContextName(environment);
  if (localName !== undefined && !isLocalContext(name, environment)) {
    const metadataPath = getMetadataPath(name, environment);
    const stored = readJson(metadataPath);
    writeJson(metadataPath, { ...stored, Metadata: { ...Object(stored["Metadata"]), [localContextKey]: localName } });
  }
  const path = getConfigPath(environment);
  writeJson(path, { ...readJson(path), currentContext: name === "default" ? undefined : name });
}

/** Returns the name of the context that was selected with `context use`. */
export function readCurrentContextName(environment: Environment): string {
  return String(readJson(getConfigPath(environment))["currentContext"] || "default");
}

/** Returns the current context if it is local, or else the local context that was selected before it. */
export function readLocalContextName(environment: Environment): string | undefined {
  const name = readCurrentContextName(environment);
  try {
    if (isLocalContext(name, environment)) return name;
    const recorded: unknown = Object(readJson(getMetadataPath(name, environment))["Metadata"])[localContextKey];
    return typeof recorded === "string" ? recorded : undefined;
  } catch {
    return undefined; // A damaged context must not prevent the user from selecting another context.
  }
}

function isLocalContext(name: string, environment: Environment): boolean {
  if (name === "default") return true;
  const { docker } = Object(readJson(getMetadataPath(name, environment))["Endpoints"]);
  return String(docker?.Host).startsWith("unix://");
}

export function listContextNames(environment: Environment): readonly string[] {
  const directory = dirname(getContextDirectory("", "meta", environment));
  const ids = existsSync(directory) ? readdirSync(directory).filter((id) => /^[\da-f]{64}$/.test(id)) : [];
  const names = ids.map((id) => readJson(join(directory, id, "meta.json"))["Name"]);
  return names.filter((name) => typeof name === "string").sort();
}

export function removeContext(name: string, environment: Environment): void {
  requireContext(name, environment);
  if (readCurrentContextName(environment) === name) useContext("default", environment);
  for (const kind of ["tls", "meta"] as const) {
    const directory = getContextDirectory(name, kind, environment);
    runFileUpdate(directory, () => rmSync(directory, { recursive: true, force: true }));
  }
}

export function requireContext(name: string, environment: Environment): void {
  if (!hasContext(name, environment))
    throw new CliError(`context "${name}" not found: run \`skein context ls\` to list contexts`);
}

function getMetadataPath(name: string, environment: Environment): string {
  return join(getContextDirectory(name, "meta", environment), "meta.json");
}

function getConfigPath(environment: Environment): string {
  return join(getDockerConfigDirectory(environment), "config.json");
}

function readJson(path: string): JsonObject {
  const text = readFileIfExists(path)?.trim() || "{}";
  try {
    if (text.startsWith("{")) return JSON.parse(text);
  } catch {
    // The parser's message is not shown, because it can quote registry credentials.
  }
  throw new CliError(`failed to read ${path}: the file is not a JSON object`);
}

function writeJson(path: string, value: JsonObject): void {
  replaceFile(path, `${JSON.stringify(value, undefined, "\t")}\n`);
}

/** Replaces the file atomically. A partial write to config.json could destroy the user's registry credentials. */
function replaceFile(path: string, content: string): void {
  runFileUpdate(path, () => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const target = existsSync(path) ? realpathSync(path) : path;
    const temporaryPath = `${target}.${process.pid}`;
    try {
      writeFileSync(temporaryPath, content, { mode: 0o600, flush: true });
      renameSync(temporaryPath, target);
    } finally {
      rmSync(temporaryPath, { force: true });
    }
  });
}

function runFileUpdate(path: string, change: () => void): void {
  try {
    change();
  } catch (error) {
    throw new CliError(`failed to update ${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
