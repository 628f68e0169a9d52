import { version } from "../base/version.ts";
import { CliError } from "../client/error.ts";
import type { Terminal } from "../client/terminal.ts";
import { findClosestWord } from "../client/text/strings.ts";
import { chooseEndpoint, type Endpoint } from "./api/endpoint.ts";
import type { OutageOptions } from "./api/outage.ts";
import { type Context, createUsageError } from "./command.ts";
import { type CommandEntry, type CommandGroup, commands, completeCommand, findByWord, isGroup } from "./commands.ts";
import { boolFlag, type FlagValues, parseFlags, stringFlag } from "./flag.ts";
import { formatColumns } from "./help.ts";
import { formatCommandSections } from "./help-sections.ts";

/** The process dependencies of `run`. `connect` creates the API client lazily. */
export interface Runtime extends Omit<Context, "api"> {
  readonly connect: (endpoint: Endpoint, outageOptions: OutageOptions) => Context["api"];
}

const globalFlags = {
  host: stringFlag(
    "Daemon to connect to, such as ssh://user@host (default $SKEIN_HOST, $DOCKER_HOST or unix:///run/skein/skein.sock)",
    "H",
  ),
  context: stringFlag("Docker context to use (default $DOCKER_CONTEXT or the current context)", "c"),
  tlsverify: boolFlag("Use TLS and verify the daemon (default $DOCKER_TLS_VERIFY)"),
  tlscacert: stringFlag("Trust only certificates signed by this CA (default $DOCKER_CERT_PATH/ca.pem)"),
  tlscert: stringFlag("Path to the TLS certificate file (default $DOCKER_CERT_PATH/cert.pem)"),
  tlskey: stringFlag("Path to the TLS key file (default $DOCKER_CERT_PATH/key.pem)"),
  version: boolFlag("Print version information and quit", "v"),
  help: boolFlag("Print usage", "h"),
};

type GlobalOptions = FlagValues<typeof globalFlags>;

/**
 * Runs a command line and returns the exit code: 0 for success, 1 for failure, 125 for a usage error, 130 if
 * interrupted.
 */
export async function run(argv: readonly string[], runtime: Runtime): Promise<number> {
  try {
    return await dispatch(argv, runtime);
  } catch (error) {
    if (runtime.signal.aborted) return 130;
    if (!(error instanceof CliError)) throw error;
    runtime.terminal.warn(`${error.message}\n`);
    return error.exitCode;
  }
}

async function dispatch(argv: readonly string[], runtime: Runtime): Promise<number> {
  if (argv[0] === completeCommand) return printCompletions(argv.slice(1), runtime);
  const { values, rest } = parseGlobalOptions(argv);
  const [first, ...args] = rest;
  if (values.version === true) return printAndSucceed(runtime.terminal, `Skein version ${version}\n`);
  if (first === undefined || first === "help") return printAndSucceed(runtime.terminal, formatMainHelp());
  const words = [first];
  let found = findCommand(commands, first, []);
  while (isGroup(found)) {
    const word = args.shift();
    if (word === undefined || word === "--help" || word === "-h")
      return printAndSucceed(runtime.terminal, formatGroupHelp(words.join(" "), found));
    found = findCommand(found.commands, word, words);
    words.push(word);
  }
  const command = await found.load();
  return withContext(values, runtime, (context) => command.execute(context, args));
}

async function printCompletions(words: readonly string[], runtime: Runtime): Promise<number> {
  const [{ complete }, names] = await Promise.all([
    import("./completion/complete.ts"),
    import("./completion/names.ts"),
  ]);
  // SSH must not prompt, and warnings must not appear in the command line.
  const terminal = { ...runtime.terminal, isStderrInteractive: false, warn: () => undefined };
  const listNames = async (
    placeholder: string,
    globalArguments: readonly string[],
    stack?: string,
  ): Promise<readonly string[]> => {
    try {
      const { values } = parseGlobalOptions(globalArguments);
      return await withContext(values, { ...runtime, terminal }, (context) =>
        names.listNames(context, placeholder, stack),
      );
    } catch (error) {
      // An error message would disturb the command line. The command itself reports the error when it runs.
      if (error instanceof CliError) return [];
      throw error;
    }
  };
  runtime.terminal.exact.print(await complete(words, { globalFlags, listNames }));
  return 0;
}

async function withContext<Result>(
  options: GlobalOptions,
  runtime: Runtime,
  work: (context: Context) => Promise<Result>,
) {
  const target = chooseEndpoint(options.host, runtime.environment, options);
  const endpoint = target.kind === "ssh" ? (await import("./ssh/api.ts")).createSshEndpoint(target, runtime) : target;
  const { connect, ...rest } = runtime;
  const api = connect(endpoint, { warn: rest.terminal.warn, signal: rest.signal });
  try {
    return await work({ ...rest, api });
  } finally {
    if (endpoint.kind === "ssh") endpoint.transport.close();
  }
}

function parseGlobalOptions(argv: readonly string[]) {
  try {
    return parseFlags(globalFlags, argv, true);
  } catch (error) {
    if (!(error instanceof CliError) || error.exitCode !== 125) throw error;
    throw createUsageError(error.message, "[OPTIONS] COMMAND", 125);
  }
}

function findCommand(
  knownCommands: Readonly<Record<string, CommandEntry | CommandGroup>>,
  word: string,
  before: readonly string[],
): CommandEntry | CommandGroup {
  const found = findByWord(knownCommands, word);
  if (found !== undefined) return found;
  const suggestion = findClosestWord(word, Object.keys(knownCommands));
  const commandName = [...before, word].join(" ");
  const hint = suggestion === undefined ? "" : ` (did you mean ${suggestion}?)`;
  const helpHint = `Run 'skein ${[...before, ""].join(" ")}--help' for more information`;
  throw new CliError(`skein: unknown command: skein ${commandName}${hint}\n\n${helpHint}`);
}

function printAndSucceed(terminal: Terminal, text: string): number {
  terminal.print(text);
  return 0;
}

function formatGroupHelp(name: string, group: CommandGroup): string {
  const rows = Object.entries(group.commands).map(([word, entry]) => [`  ${word}`, entry.summary] as const);
  const helpHint = `Run 'skein ${name} COMMAND --help' for more information on a command.`;
  return `Usage:  skein ${name} COMMAND\n\n${group.summary}\n\nCommands:\n${formatColumns(rows).join("\n")}\n\n${helpHint}\n`;
}

function formatMainHelp(): string {
  const options = Object.entries(globalFlags).map(([name, flag]) => {
    const short = flag.short === undefined ? "    " : `-${flag.short}, `;
    return [`  ${short}--${name}`, flag.help] as const;
  });
  return `Usage:  skein [OPTIONS] COMMAND

Skein runs containers on a cluster of hosts. It uses the same commands and API as Docker Swarm mode,
so you can also use the standard docker CLI with skeind.

${formatCommandSections()}

Options:
${formatColumns(options).join("\n")}

Getting started:
  $ skein machine init root@HOST...                    Set up a cluster on servers over SSH
  $ skein swarm init                                   Make this host the first manager
  $ skein swarm join --token TOKEN HOST:2377           Join other hosts (swarm init prints this command)
  $ skein service create --name web -p 8080:80 nginx   Run a service on port 8080 of every node
  $ skein stack deploy -c compose.yml shop             Deploy a Compose file and wait until it is running
  $ skein service ps web                               List the service's tasks and their status

Run 'skein COMMAND --help' for more information on a command.
`;
}
