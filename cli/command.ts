import type { Api } from "./api/client.ts";
import { CliFailure } from "./failure.ts";
import { type Flags, parseFlags, present, type Values } from "./flag.ts";
import { helpOf } from "./help.ts";
import type { Terminal } from "./terminal.ts";

/** The external dependencies of a command. */
export interface Context {
  readonly api: Api;
  readonly terminal: Terminal;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly directory: string;
  /** Returns the Unix time in milliseconds. */
  readonly now: () => number;
  /** Aborts on Ctrl-C. */
  readonly signal: AbortSignal;
}

export interface CommandText {
  /** The usage line without the program name: "service create [OPTIONS] IMAGE [COMMAND] [ARG...]". */
  readonly usage: string;
  /** A one-line description for command lists. */
  readonly summary: string;
  /** The full description for --help. */
  readonly about: string;
  readonly examples: readonly (readonly [line: string, what: string])[];
  /** A suggested next step, shown at the end of --help. */
  readonly next?: string;
}

export interface CommandDefinition<Given extends Flags> extends CommandText {
  readonly flags: Given;
  readonly arguments: { readonly min: number; readonly max?: number };
  /** Stops flag parsing at the first argument, so that the rest is passed to the container. */
  readonly stopAtArguments?: boolean;
  /** Returns the exit code. */
  readonly run: (context: Context, values: Values<Given>, rest: readonly string[]) => Promise<number>;
}

/** A command with its flag types erased, so that all commands fit in one table. */
export interface Command extends CommandText {
  readonly execute: (context: Context, argv: readonly string[]) => Promise<number>;
}

/** Defines a command that parses flags, handles --help, checks the argument count and then calls `run`. */
export function command<Given extends Flags>(definition: CommandDefinition<Given>): Command {
  return {
    ...definition,
    execute: async (context, argv) => {
      const { values, rest } = reading(definition, argv);
      if (values.help === true) {
        context.terminal.print(helpOf(definition, definition.flags));
        return 0;
      }
      checkCount(definition, rest.length);
      return definition.run(context, values, rest);
    },
  };
}

/** Creates an error with the usage line and a pointer to --help, in the docker CLI's format. */
export function usageFailure(message: string, usage: string, exitCode: number): CliFailure {
  const words = ["skein", wordsOf(usage), "--help"].filter((word) => word !== "").join(" ");
  const seeHelp = `Run '${words}' for more information`;
  return new CliFailure(`${message}\n\nUsage:  skein ${usage}\n\n${seeHelp}`, exitCode);
}

function checkCount({ arguments: { min, max = Number.POSITIVE_INFINITY }, usage }: CommandShape, count: number): void {
  if (count >= min && count <= max) return;
  const name = `'skein ${wordsOf(usage)}'`;
  const wanted = min === max ? "" : count < min ? "at least " : "at most ";
  const bound = count < min ? min : max;
  const text =
    max === 0 ? `${name} accepts no arguments` : `${name} requires ${wanted}${bound} argument${bound === 1 ? "" : "s"}`;
  throw usageFailure(`skein: ${text}`, usage, 1);
}

type CommandShape = Pick<CommandDefinition<Flags>, "arguments" | "usage">;

function reading<Given extends Flags>(definition: CommandDefinition<Given>, argv: readonly string[]) {
  try {
    // --help is parsed like any other flag, so that it is passed to the container when it follows IMAGE.
    return parseFlags({ ...definition.flags, help: present("Print usage", "h") }, argv, definition.stopAtArguments);
  } catch (error) {
    if (!(error instanceof CliFailure) || error.exitCode !== 125) throw error;
    throw usageFailure(error.message, definition.usage, 125);
  }
}

/** Extracts "service create" from "service create [OPTIONS] IMAGE". */
function wordsOf(usage: string): string {
  return usage.replace(/(^|\s+)[[(A-Z].*$/, "");
}
