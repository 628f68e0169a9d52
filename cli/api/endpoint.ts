import { existsSync } from "node:fs";
import { CliError } from "../../client/error.ts";
import { parseSshAddress, type SshAddress } from "../ssh/address.ts";
import type { SshTransport } from "../ssh/transport.ts";
import { findCurrentSwarmContext, mayBeSwarmContext, readContextEndpoint } from "./docker-context.ts";
import { readTls, type Tls, type TlsFlags } from "./tls.ts";

export type Endpoint = SocketEndpoint | SshEndpoint;

/** The SSH hosts that the user selected. */
export interface SshTarget {
  readonly kind: "ssh";
  readonly text: string;
  readonly managers: readonly SshAddress[];
  readonly contextName?: string;
}

/**
 * An SSH endpoint. The SSH transport is added in a separate step, so that the SSH code is loaded only for SSH
 * endpoints.
 */
export interface SshEndpoint extends Omit<SshTarget, "managers"> {
  readonly transport: SshTransport;
}

type SocketEndpoint =
  | { readonly kind: "unix"; readonly path: string; readonly text: string }
  | {
      readonly kind: "tcp";
      readonly host: string;
      readonly port: number;
      readonly text: string;
      /** Reads the TLS files. Throws CliError. */
      readonly tls?: () => Tls;
      /** The bearer token that is sent with every request. */
      readonly token?: string;
    };

type Environment = Readonly<Record<string, string | undefined>>;

/** These flags behave like the docker CLI flags with the same names. */
interface ConnectionFlags extends TlsFlags {
  /** The name of a docker context. */
  readonly context?: string | undefined;
}

const localSocket = "/run/skein/skein.sock";
const defaultEndpoint = `unix://${localSocket}`;
/** The context name that Docker uses when no context is selected. */
const defaultContext = "default";

/**
 * Selects the endpoint in this order: --host, SKEIN_HOST, DOCKER_HOST, a Docker context, the local skeind.
 * DOCKER_TLS_VERIFY enables TLS, and SKEIN_TOKEN sets the bearer token.
 */
export function chooseEndpoint(
  host: string | undefined,
  environment: Environment,
  flags: ConnectionFlags = {},
  isNode: () => boolean = hasSkeind,
): SocketEndpoint | SshTarget {
  if (host !== undefined && flags.context !== undefined)
    throw new CliError("conflicting options: cannot specify both --host and --context", 125);
  const configuredHost = host || environment["SKEIN_HOST"] || environment["DOCKER_HOST"];
  const context = flags.context ?? (configuredHost ? defaultContext : findImplicitContext(environment, isNode));
  const endpoint =
    context === defaultContext
      ? resolveHostEndpoint(configuredHost || defaultEndpoint, environment, flags)
      : resolveContextEndpoint(context, environment);
  const token = environment["SKEIN_TOKEN"] ?? "";
  if (endpoint.kind !== "tcp" || token === "") return endpoint;
  if (endpoint.tls !== undefined || isLoopback(endpoint.host)) return { ...endpoint, token };
  const hint =
    "set DOCKER_TLS_VERIFY=1, and set DOCKER_CERT_PATH to a directory that contains the swarm's root CA certificate as ca.pem";
  throw new CliError(`cannot send SKEIN_TOKEN to ${endpoint.text} without TLS: ${hint}`, 125);
}

/**
 * Returns the context to use when there is no --context flag. Only TCP and SSH contexts are used, because a Unix socket
 * usually belongs to a Docker Engine, such as Docker Desktop. On a swarm node, the context selected with `docker
 * context use` is ignored, so that scripts on the node cannot accidentally manage a different swarm.
 */
function findImplicitContext(environment: Environment, isNode: () => boolean): string {
  const configuredHost = environment["DOCKER_CONTEXT"] ?? "";
  if (configuredHost !== "")
    return configuredHost !== defaultContext && mayBeSwarmContext(configuredHost, environment, isNode())
      ? configuredHost
      : defaultContext;
  return (isNode() ? undefined : findCurrentSwarmContext(environment)) ?? defaultContext;
}

/**
 * Returns whether skeind is installed on this host. Also checks the state directory, because the socket does not exist
 * while skeind is stopped.
 */
export function hasSkeind(): boolean {
  return existsSync(localSocket) || existsSync("/var/lib/skein");
}

function resolveHostEndpoint(
  text: string,
  environment: Environment,
  flags: ConnectionFlags,
): SocketEndpoint | SshTarget {
  if (text.startsWith("ssh://")) return { kind: "ssh", text, managers: [parseSshAddress(text)] };
  const isTls = flags.tlsverify ?? (environment["DOCKER_TLS_VERIFY"] ?? "") !== "";
  const endpoint = parseEndpoint(text, isTls);
  // The "http:" scheme disables TLS.
  if (endpoint.kind === "unix" || !isTls || text.startsWith("http:")) return endpoint;
  return { ...endpoint, tls: () => readTls(flags, environment) };
}

function resolveContextEndpoint(context: string, environment: Environment): SocketEndpoint | SshTarget {
  const { host: text, tls, otherHosts = [] } = readContextEndpoint(context, environment);
  if (text.startsWith("ssh://"))
    return { kind: "ssh", text, managers: [text, ...otherHosts].map(parseSshAddress), contextName: context };
  const endpoint = parseEndpoint(text, tls !== undefined);
  return endpoint.kind === "unix" || tls === undefined ? endpoint : { ...endpoint, tls: () => tls };
}

/** Parses unix:///path/to.sock, tcp://host:2375 or http://host:2375. With TLS, the default port is 2376. */
export function parseEndpoint(text: string, isTls: boolean): SocketEndpoint {
  const unixSocketMatch = /^unix:\/\/(.+)$/.exec(text);
  if (unixSocketMatch?.[1] !== undefined) return { kind: "unix", path: unixSocketMatch[1], text };
  const tcp = /^(?:tcp|http):\/\/(\[[^\]]+\]|[^:/]+)(?::(\d+))?\/?$/.exec(text);
  if (tcp?.[1] === undefined) {
    throw new CliError(
      `invalid host "${text}": expected unix:///path/to.sock, tcp://host:port or ssh://user@host`,
      125,
    );
  }
  return { kind: "tcp", host: tcp[1].replace(/^\[|\]$/g, ""), port: Number(tcp[2] ?? (isTls ? 2376 : 2375)), text };
}

function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^127(?:\.\d+){3}$/.test(host);
}
