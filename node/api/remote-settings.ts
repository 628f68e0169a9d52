import { join } from "node:path";
import { badRequest } from "../../model/shared/error.ts";
import { type Host, parseHost } from "./hosts.ts";

/** The additional addresses of the API, and the authentication settings for their clients. */
export interface RemoteSettings {
  readonly hosts: readonly Host[];
  /** Absent without --tlsverify. */
  readonly tls?: TlsFiles;
  /** Whether the dashboard is also served on these addresses. */
  readonly hasDashboard?: boolean;
}

/** Paths of PEM files. */
export interface TlsFiles {
  /** Clients with a certificate signed by this CA get the admin role. */
  readonly clientCa?: string;
  /** If absent, the swarm's CA issues the server certificate. */
  readonly server?: { readonly certificate: string; readonly key: string };
}

/** A flag's values and their source, such as "--host" or "SKEIND_HOST". */
interface FlagValues {
  readonly source: string;
  readonly values: readonly string[];
}

export interface RemoteFlags {
  readonly host: FlagValues;
  readonly tlsverify: FlagValues;
  readonly tlscacert: FlagValues;
  readonly tlscert: FlagValues;
  readonly tlskey: FlagValues;
  readonly dashboard: FlagValues;
}

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Combines the remote API flags with the corresponding environment variables, which are the same as in dockerd. Throws
 * SkeinError BAD_REQUEST.
 */
export function parseRemoteSettings(flags: RemoteFlags, environment: Environment): RemoteSettings {
  const hasTlsFlag = flags.tlsverify.values.some((value) => requireTrue(value, flags.tlsverify.source));
  const hasTls = hasTlsFlag || (environment["DOCKER_TLS_VERIFY"] ?? "") !== "";
  const { source, values } = flags.host;
  const addresses = [...new Set(values.flatMap((value) => value.split(/[\s,]+/)).filter((text) => text !== ""))];
  const hosts = addresses.map((text) => parseHost({ source, text, hasTls }));
  // Without a TCP address, ignore the DOCKER_* variables. They are probably meant for Docker clients and not for
  // skeind.
  if (!hosts.some(({ kind }) => kind === "tcp")) {
    if (!isTrue(flags.dashboard)) return { hosts };
    throw badRequest(`${flags.dashboard.source} requires a TCP address: add --host tcp://0.0.0.0:2376 --tlsverify`);
  }
  const hasDashboard = isTrue(flags.dashboard);
  if (hasTls) return { hosts, tls: resolveTlsFiles(flags, environment["DOCKER_CERT_PATH"] ?? ""), hasDashboard };
  if (hasDashboard)
    throw badRequest(`${flags.dashboard.source} requires --tlsverify; for local use, run \`skein dashboard\` instead`);
  const unusedTlsFlag = [flags.tlscacert, flags.tlscert, flags.tlskey].find(({ values: [path = ""] }) => path !== "");
  if (unusedTlsFlag === undefined) return { hosts };
  throw badRequest(
    `${unusedTlsFlag.source} has no effect without --tlsverify: add --tlsverify, or remove this setting`,
  );
}

function isTrue({ values: [value = ""], source }: FlagValues): boolean {
  if (["", "0", "false"].includes(value)) return false;
  if (["1", "true"].includes(value)) return true;
  throw badRequest(`${source}: "${value}" must be true or false`);
}

/**
 * Returns whether the flag is set. The value "false" is rejected, because in dockerd `--tlsverify=false` gives access
 * to anyone who can reach the port.
 */
function requireTrue(value: string, source: string): boolean {
  if (value === "") return false;
  if (["1", "t", "T", "TRUE", "true", "True"].includes(value)) return true;
  throw badRequest(
    `${source}: "${value}" is not supported, because TLS clients are always verified: omit the setting to disable TLS`,
  );
}

/**
 * Returns the paths of the TLS files. If a file is not specified by a flag, it is read from `directory` under Docker's
 * standard file name.
 */
function resolveTlsFiles({ tlscacert, tlscert, tlskey }: RemoteFlags, directory: string): TlsFiles {
  const resolvePath = ({ source, values: [path = ""] }: FlagValues, name: string): string | undefined => {
    if (path === "") return directory === "" ? undefined : join(directory, name);
    if (path.startsWith("/")) return path;
    throw badRequest(`${source}: "${path}" must be an absolute path`);
  };
  const [clientCa, certificate, key] = [
    resolvePath(tlscacert, "ca.pem"),
    resolvePath(tlscert, "cert.pem"),
    resolvePath(tlskey, "key.pem"),
  ];
  const ca = clientCa === undefined ? {} : { clientCa };
  if (certificate !== undefined && key !== undefined) return { ...ca, server: { certificate, key } };
  if (certificate === undefined && key === undefined) return ca;
  throw badRequest(
    "--tlscert and --tlskey must be used together: specify both, or neither to use a certificate from the swarm's CA",
  );
}
