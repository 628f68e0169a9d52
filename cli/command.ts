import type { ClientContext } from "../client/context.ts";
import { CliError } from "../client/error.ts";
import type { DaemonApi } from "./api/client.ts";
import { boolFlag, type Flags, type FlagValues, parseFlags } from "./flag.ts";
import { formatHelp } from "./help.ts";

/** The external dependencies of a command. */
export interface Context extends ClientContext {
  readonly api: DaemonApi;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly directory: string;
}

export interface CommandHelp {
  /** The usage line without the program name: "service create [OPTIONS] IMAGE [COMMAND] [ARG...]". */
  readonly usage: string;
  /** A one-line description for command lists. */
  readonly summary: string;
  /** The full description for --help. */
  readonly about: string;
  readonly examples: readonly (readonly [line: string, description: string])[];
  /** A suggested next step, shown at the end of --help. */
  readonly next?: string;
}

export interface CommandDefinition<FlagSet extends Flags> extends CommandHelp {
  readonly flags: FlagSet;
  readonly arguments: { readonly min: number; readonly max?: number };
  /**
   * If true, flag parsing stops at the first positional argument. The remaining arguments are passed to the container.
   */
  readonly stopAtArguments?: boolean;
  /** Returns the exit code. */
  readonly run: (context: Context, values: FlagValues<FlagSet>, rest: readonly string[]) => Promise<number>;
}

/** A command with its flag types erased, so that all commands fit in one table. */
export interface Command extends CommandHelp {
  readonly flags: Flags;
  readonly stopAtArguments?: boolean;
  readonly execute: (context: Context, argv: readonly string[]) => Promise<number>;
}

/** Defines a command that parses flags, handles --help, checks the argument count and then calls `run`. */
export function command<FlagSet extends Flags>(definition: CommandDefinition<FlagSet>): Command {
  return {
    ...definition,
    execute: async (context, argv) => {
      const { values, rest } = parseCommandFlags(definition, argv);
      if (values.help === true) {
        context.terminal.print(formatHelp(definition, definition.flags));
        return 0;
      }
      checkArgumentCount(definition, rest.length);
      if (!("yes" in definition.flags)) return definition.run(context, values, rest);
      const { withGate } = await import("./gate.ts");
      return definition.run(withGate(context, "yes" in values && values["yes"] === true), values, rest);
    },
  };
}

/** Creates an error with the usage line and a pointer to --help, in the docker CLI's format. */
export function createUsageError(message: string, usage: string, exitCode: number): CliError {
  const helpCommand = ["skein", getCommandName(usage), "--help"].filter((word) => word !== "").join(" ");
  const helpHint = `Run '${helpCommand}' for more information`;
  return new CliError(`${message}\n\nUsage:  skein ${usage}\n\n${helpHint}`, exitCode);
}

function checkArgumentCount(
  { arguments: { min, max = Number.POSITIVE_INFINITY }, usage }: CommandSignature,
  count: number,
): void {
  if (count >= min && count <= max) return;
  const name = `'skein ${getCommandName(usage)}'`;
  const qualifier = min === max ? "" : count < min ? "at least " : "at most ";
  const expectedCount = count < min ? min : max;
  const text =
    max === 0
      ? `${name} accepts no arguments`
      : `${name} requires ${qualifier}${expectedCount} argument${expectedCount === 1 ? "" : "s"}`;
  throw createUsageError(`skein: ${text}`, usage, 1);
}

type CommandSignature = Pick<CommandDefinition<Flags>, "arguments" | "usage">;

function parseCommandFlags<FlagSet extends Flags>(definition: CommandDefinition<FlagSet>, argv: readonly string[]) {
  try {
    // Parse --help like any other flag. If it follows IMAGE, it is then passed to the container instead of printing the
    // help.
    return parseFlags({ ...definition.flags, help: boolFlag("Print usage", "h") }, argv, definition.stopAtArguments);
  } catch (error) {
    if (!(error instanceof CliError) || error.exitCode !== 125) throw error;
    throw createUsageError(error.message, definition.usage, 125);
  }
}

/** Extracts "service create" from "service create [OPTIONS] IMAGE". */
function getCommandName(usage: string): string {
  return usage.replace(/(^|\s+)[[(A-Z].*$/, "");
}
