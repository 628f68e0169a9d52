import { isIP } from "node:net";
import { parseArgs } from "node:util";
import { version } from "../base/version.ts";
import { splitHostPort } from "../model/network/host-port.ts";
import { badRequest } from "../model/shared/error.ts";
import { parseRemoteSettings, type RemoteFlags, type RemoteSettings } from "../node/api/remote-settings.ts";
import { type LogLevel, logLevels } from "../node/log.ts";

/** The daemon's settings, from flags and environment variables. */
export interface Settings extends RemoteSettings {
  readonly stateDir: string;
  readonly socket: string;
  readonly engineSocket: string;
  /** If empty, the address is taken from the init or join request, or is detected from the routing table. */
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
  readonly pluginDir: string;
  /** An empty string disables the metrics server. */
  readonly metricsAddress: string;
  readonly logLevel: LogLevel;
}

export type ParsedFlags =
  | { readonly kind: "run"; readonly settings: Settings }
  | { readonly kind: "clear" | "standby-dns"; readonly settings: Settings }
  | { readonly kind: "install-systemd" }
  | { readonly kind: "say"; readonly text: string };

interface Flag {
  readonly name: string;
  readonly defaultValue: string;
  readonly description: string;
}

/** The example uses port 9324, because Docker Engine's own metrics usually use 9323. */
const exampleMetricsAddress = "127.0.0.1:9324";

const flags = {
  stateDir: {
    name: "state-dir",
    defaultValue: "/var/lib/skein",
    description: "Directory for the node's identity, certificate,\nRaft log and worker state",
  },
  socket: {
    name: "socket",
    defaultValue: "/run/skein/skein.sock",
    description: "Unix socket to serve the API on",
  },
  engineSocket: {
    name: "engine-socket",
    defaultValue: "/var/run/docker.sock",
    description: "Unix socket of the local Docker Engine",
  },
  advertiseAddress: {
    name: "advertise-addr",
    defaultValue: "",
    description: "Address or interface to advertise to other nodes,\nunless `swarm init` or `swarm join` specifies one",
  },
  listenAddress: {
    name: "listen-addr",
    defaultValue: "0.0.0.0:2377",
    description: "Listen address for cluster traffic on managers",
  },
  dataPathAddress: {
    name: "data-path-addr",
    defaultValue: "",
    description: "Address or interface for container traffic\n(default: the advertised address)",
  },
  pluginDir: {
    name: "plugin-dir",
    defaultValue: "/run/docker/plugins",
    description: "Docker Engine's plugin directory",
  },
  metricsAddress: {
    name: "metrics-addr",
    defaultValue: "",
    description: `Address to serve Prometheus metrics on, such as ${exampleMetricsAddress}\n(default: disabled)`,
  },
  logLevel: { name: "log-level", defaultValue: "info", description: `Log level: ${logLevels.join(", ")}` },
} as const satisfies Record<Exclude<keyof Settings, keyof RemoteSettings>, Flag>;

/** These flags have the same names and meanings as in dockerd. */
const remoteFlags = {
  host: {
    name: "host",
    defaultValue: "",
    description:
      "Additional API address, in dockerd's format: tcp://0.0.0.0:2376,\nunix:///run/x.sock or fd:// (short form: -H; repeatable)",
  },
  tlsverify: {
    name: "tlsverify",
    defaultValue: "",
    description: "Use TLS on tcp:// addresses and authenticate clients;\nrequired for all but loopback addresses",
  },
  tlscacert: {
    name: "tlscacert",
    defaultValue: "",
    description: "CA certificate; clients with a certificate signed by this CA\nget the admin role",
  },
  tlscert: {
    name: "tlscert",
    defaultValue: "",
    description: "Path to the TLS server certificate\n(default: a certificate issued by the swarm's CA)",
  },
  tlskey: { name: "tlskey", defaultValue: "", description: "Path to the private key for --tlscert" },
  dashboard: {
    name: "dashboard",
    defaultValue: "",
    description: "Also serve the dashboard on tcp:// addresses,\nfor example at https://HOST:2376",
  },
} as const satisfies Record<keyof RemoteFlags, Flag>;
const allFlags: readonly Flag[] = [...Object.values(flags), ...Object.values(remoteFlags)];

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Parses the settings. Flags override SKEIND_* environment variables, which override the defaults. Throws a BAD_REQUEST
 * error that names the invalid flag or variable.
 */
export function parseFlags(argv: readonly string[], environment: Environment): ParsedFlags {
  const values = readArguments(argv);
  if (values["help"] === true) return { kind: "say", text: formatHelp() };
  if (values["version"] === true) return { kind: "say", text: `Skein version ${version}\n` };
  if (values["install-systemd"] === true) {
    if (argv.length === 1) return { kind: "install-systemd" };
    throw badRequest("--install-systemd cannot be combined with other flags: put settings in /etc/default/skeind");
  }
  const resolve = (flag: Flag): ResolvedFlag => resolveFlag(flag, values[flag.name], environment);
  const flagValue = ({ name }: Flag): { source: string; values: readonly string[] } => {
    const [fromArguments, variable] = [values[name], toEnvironmentName(name)];
    if (fromArguments === undefined) return { source: variable, values: [environment[variable] ?? ""] };
    return { source: `--${name}`, values: [fromArguments].flat().map(String) };
  };
  return {
    kind: (["clear", "standby-dns"] as const).find((action) => values[action] === true) ?? "run",
    settings: {
      stateDir: parsePath(resolve(flags.stateDir)),
      socket: parsePath(resolve(flags.socket)),
      engineSocket: parsePath(resolve(flags.engineSocket)),
      advertiseAddress: resolve(flags.advertiseAddress).value,
      listenAddress: parseListenAddress(resolve(flags.listenAddress)),
      dataPathAddress: resolve(flags.dataPathAddress).value,
      pluginDir: parsePath(resolve(flags.pluginDir)),
      metricsAddress: resolve(flags.metricsAddress).value && parseListenAddress(resolve(flags.metricsAddress)),
      logLevel: parseLogLevel(resolve(flags.logLevel)),
      ...parseRemoteSettings(
        {
          host: flagValue(remoteFlags.host),
          tlsverify: flagValue(remoteFlags.tlsverify),
          tlscacert: flagValue(remoteFlags.tlscacert),
          tlscert: flagValue(remoteFlags.tlscert),
          tlskey: flagValue(remoteFlags.tlskey),
          dashboard: flagValue(remoteFlags.dashboard),
        },
        environment,
      ),
    },
  };
}

/** Returns the SKEIND_* environment variables that match no setting. They are usually typos. */
export function findUnknownVariables(environment: Environment): readonly string[] {
  const knownVariables = new Set(["SKEIND_CORE", ...allFlags.map(({ name }) => toEnvironmentName(name))]);
  return Object.keys(environment).filter((name) => name.startsWith("SKEIND_") && !knownVariables.has(name));
}

/**
 * A setting's value and its origin. `source` is a flag or variable name, such as "--log-level" or "SKEIND_LOG_LEVEL".
 */
interface ResolvedFlag {
  readonly source: string;
  readonly value: string;
  readonly example: string;
}

function resolveFlag({ name, defaultValue }: Flag, flagValue: RawFlagValue, environment: Environment): ResolvedFlag {
  const example = defaultValue || exampleMetricsAddress;
  if (typeof flagValue === "string") return { source: `--${name}`, value: flagValue, example };
  const variable = toEnvironmentName(name);
  return { source: variable, value: environment[variable] ?? defaultValue, example };
}

type RawFlagValue = string | boolean | (string | boolean)[] | undefined;

function readArguments(argv: readonly string[]): Readonly<Record<string, RawFlagValue>> {
  const actionFlags = { clear: { type: "boolean" }, version: { type: "boolean" } } as const;
  const booleanFlags = {
    ...actionFlags,
    "standby-dns": { type: "boolean" },
    "install-systemd": { type: "boolean" },
    help: { type: "boolean", short: "h" },
  } as const;
  const options = Object.fromEntries(allFlags.map(({ name }) => [name, { type: "string" } as const]));
  const host = { type: "string", short: "H", multiple: true } as const;
  // Boolean flags are declared as string flags, so that the Docker-style --tlsverify=true is accepted. Because a string
  // flag requires a value, turn a bare --tlsverify into --tlsverify=true, and likewise for the other boolean flags.
  const args = argv.map((argument) =>
    argument === "--tlsverify" || argument === "--dashboard" ? `${argument}=true` : argument,
  );
  try {
    return parseArgs({ args, options: { ...options, ...booleanFlags, host }, strict: true }).values;
  } catch (error) {
    throw badRequest(`${error instanceof Error ? error.message : String(error)}\nSee: skeind --help`);
  }
}

function parsePath({ source, value }: ResolvedFlag): string {
  if (!value.startsWith("/")) throw badRequest(`${source}: "${value}" must be an absolute path`);
  return value;
}

function parseLogLevel({ source, value }: ResolvedFlag): LogLevel {
  const logLevel = logLevels.find((level) => level === value);
  if (logLevel === undefined) throw badRequest(`${source}: "${value}" must be one of ${logLevels.join(", ")}`);
  return logLevel;
}

function parseListenAddress({ source, value, example }: ResolvedFlag): string {
  const { host, port } = splitHostPort(value);
  if (isIP(host) === 0 || port === undefined || port > 65_535) {
    throw badRequest(`${source}: "${value}" must be an IP address and a port, such as ${example}`);
  }
  return value;
}

function toEnvironmentName(name: string): string {
  return `SKEIND_${name.toUpperCase().replaceAll("-", "_")}`;
}

function formatHelp(): string {
  const rows = allFlags.flatMap(({ name, defaultValue, description }: Flag) => {
    const [first = "", ...more] = description.split("\n");
    const defaultSuffix = defaultValue === "" ? "" : ` (default ${defaultValue})`;
    const lines = [`  --${name.padEnd(16)} ${first}`, ...more.map((line) => `${" ".repeat(21)}${line}`)];
    return lines.map((line, at) => (at === lines.length - 1 ? line + defaultSuffix : line));
  });
  return `skeind runs a Skein node alongside the local Docker Engine.

Usage: skeind [flags]

${rows.join("\n")}
  --clear            Remove the swarm's containers and networks from this host, then exit.
                     The node keeps its identity. Use this to uninstall skeind, or to run
                     Docker Engine without it
  --install-systemd  Install, enable and start the systemd units after installing with npm
  --standby-dns      Answer the DNS queries of running tasks until skeind has been restarted,
                     then exit. The package scripts run this during an upgrade
  -h, --help         Show this help
  --version          Show the version

Every setting also has an environment variable: for example, SKEIND_STATE_DIR for --state-dir.
DOCKER_TLS_VERIFY and DOCKER_CERT_PATH apply to --host as they do in dockerd.

Start skeind before Docker Engine, because skeind provides the engine's network driver.
Then create a swarm on the first host:

  export DOCKER_HOST=unix://${flags.socket.defaultValue}
  skein swarm init --advertise-addr 192.0.2.10
  skein swarm join-token worker                      # prints the join command for other hosts

skeind writes its log to standard output as JSON lines.
SIGTERM stops skeind. Containers keep running, and their traffic is not interrupted.
`;
}
