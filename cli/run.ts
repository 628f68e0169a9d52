import { version } from "../base/version.ts";
import { chooseEndpoint } from "./api/endpoint.ts";
import type { Patience } from "./api/outage.ts";
import { type Context, usageFailure } from "./command.ts";
import { commands, type Entry, type Group, isGroup } from "./commands.ts";
import { CliFailure } from "./failure.ts";
import { parseFlags, present, text, type Values } from "./flag.ts";
import { columns } from "./help.ts";
import type { Terminal } from "./terminal.ts";
import { nearest } from "./text/words.ts";

/** The process dependencies of `run`. `connect` creates the API client lazily. */
export interface Surroundings extends Omit<Context, "api"> {
  readonly connect: (endpoint: ReturnType<typeof chooseEndpoint>, patience: Patience) => Context["api"];
}

const globalFlags = {
  host: text("Daemon socket to connect to (default $SKEIN_HOST, $DOCKER_HOST or unix:///run/skein/skein.sock)", "H"),
  context: text("Docker context to use (default $DOCKER_CONTEXT or the current context)", "c"),
  tlsverify: present("Use TLS and verify the daemon (default $DOCKER_TLS_VERIFY)"),
  tlscacert: text("Trust only certificates signed by this CA (default $DOCKER_CERT_PATH/ca.pem)"),
  tlscert: text("Path to the TLS certificate file (default $DOCKER_CERT_PATH/cert.pem)"),
  tlskey: text("Path to the TLS key file (default $DOCKER_CERT_PATH/key.pem)"),
  version: present("Print version information and quit", "v"),
  help: present("Print usage", "h"),
};

type GlobalOptions = Values<typeof globalFlags>;

/**
 * Runs a command line and returns the exit code: 0 for success, 1 for failure, 125 for a usage error, 130 if
 * interrupted.
 */
export async function run(argv: readonly string[], world: Surroundings): Promise<number> {
  try {
    return await dispatch(argv, world);
  } catch (error) {
    if (world.signal.aborted) return 130;
    if (!(error instanceof CliFailure)) throw error;
    world.terminal.warn(`${error.message}\n`);
    return error.exitCode;
  }
}

async function dispatch(argv: readonly string[], world: Surroundings): Promise<number> {
  const { values, rest } = globalOptions(argv);
  const [first, ...words] = rest;
  if (values.version === true) return printed(world.terminal, `Skein version ${version}\n`);
  if (first === undefined || first === "help") return printed(world.terminal, overview());
  const found = lookUp(commands, first, []);
  if (!isGroup(found)) return execute(found, words, values, world);
  const [second, ...more] = words;
  if (second === undefined || second === "--help" || second === "-h")
    return printed(world.terminal, groupHelp(first, found));
  const entry = lookUp(found.commands, second, [first]);
  if (isGroup(entry)) throw new CliFailure(`skein: '${first} ${second}' requires a subcommand`);
  return execute(entry, more, values, world);
}

async function execute(entry: Entry, argv: readonly string[], options: GlobalOptions, world: Surroundings) {
  const endpoint = chooseEndpoint(options.host, world.environment, options);
  const { connect, ...rest } = world;
  const loaded = await entry.load();
  return loaded.execute({ ...rest, api: connect(endpoint, { warn: rest.terminal.warn, signal: rest.signal }) }, argv);
}

function globalOptions(argv: readonly string[]) {
  try {
    return parseFlags(globalFlags, argv, true);
  } catch (error) {
    if (!(error instanceof CliFailure) || error.exitCode !== 125) throw error;
    throw usageFailure(error.message, "[OPTIONS] COMMAND", 125);
  }
}

function lookUp(
  known: Readonly<Record<string, Entry | Group>>,
  word: string,
  before: readonly string[],
): Entry | Group {
  const direct = Object.hasOwn(known, word) ? known[word] : undefined;
  const found = direct ?? Object.values(known).find((entry) => !isGroup(entry) && entry.aliases?.includes(word));
  if (found !== undefined) return found;
  const meant = nearest(word, Object.keys(known));
  const shown = [...before, word].join(" ");
  const hint = meant === undefined ? "" : ` (did you mean ${meant}?)`;
  const more = `Run 'skein ${[...before, ""].join(" ")}--help' for more information`;
  throw new CliFailure(`skein: unknown command: skein ${shown}${hint}\n\n${more}`);
}

function printed(terminal: Terminal, text: string): number {
  terminal.print(text);
  return 0;
}

function groupHelp(name: string, group: Group): string {
  const rows = Object.entries(group.commands).map(([word, entry]) => [`  ${word}`, entry.summary] as const);
  const more = `Run 'skein ${name} COMMAND --help' for more information on a command.`;
  return `Usage:  skein ${name} COMMAND\n\n${group.summary}\n\nCommands:\n${columns(rows).join("\n")}\n\n${more}\n`;
}

function overview(): string {
  const rows = Object.entries(commands).map(([word, entry]) => [`  ${word}`, entry.summary] as const);
  const options = Object.entries(globalFlags).map(([name, flag]) => {
    const short = flag.short === undefined ? "    " : `-${flag.short}, `;
    return [`  ${short}--${name}`, flag.help] as const;
  });
  return `Usage:  skein [OPTIONS] COMMAND

Skein runs containers on a cluster of hosts. It uses the same commands and API as Docker Swarm mode,
so you can also use the standard docker CLI with skeind.

Commands:
${columns(rows).join("\n")}

Options:
${columns(options).join("\n")}

Getting started:
  $ skein swarm init                                   Make this host the first manager
  $ skein swarm join --token TOKEN HOST:2377           Join other hosts (swarm init prints this command)
  $ skein service create --name web -p 8080:80 nginx   Run a service on port 8080 of every node
  $ skein stack deploy -c compose.yml shop             Deploy a Compose file and wait until it is running
  $ skein service ps web                               List the service's tasks and their status

Run 'skein COMMAND --help' for more information on a command.
`;
}
