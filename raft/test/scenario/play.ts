import { type Command, parseScenario } from "./parse.ts";
import { ScenarioError } from "./scenario-error.ts";
import { unknownCommand, World } from "./world.ts";

/** A command whose output differs from the file. Only lines that are compared are kept. */
interface Difference {
  readonly line: number;
  readonly command: string;
  readonly expected: readonly string[];
  readonly actual: readonly string[];
}

export interface Played {
  readonly commands: readonly Command[];
  /** The full output of each command. */
  readonly outputs: readonly (readonly string[])[];
  readonly differences: readonly Difference[];
  /** The error that aborted the scenario, prefixed with its line number. */
  readonly error: string | undefined;
}

/** Runs a scenario until it completes or a command cannot be executed. */
export function playScenario(text: string): Played {
  const outputs: (readonly string[])[] = [];
  let commands: readonly Command[] = [];
  try {
    commands = parseScenario(text);
    const world = new World();
    for (const command of commands) outputs.push(runAt(world, command));
  } catch (error) {
    return { commands, outputs, differences: differencesOf(commands, outputs), error: reasonOf(error) };
  }
  return { commands, outputs, differences: differencesOf(commands, outputs), error: undefined };
}

function runAt(world: World, command: Command): readonly string[] {
  try {
    const output = world.run(command);
    if (output[0] === unknownCommand && command.expected[0] !== unknownCommand) {
      throw new ScenarioError(`${unknownCommand} "${command.name}"`);
    }
    return output;
  } catch (error) {
    throw new ScenarioError(`${command.line}: ${reasonOf(error)}`);
  }
}

/**
 * Returns the message of any error, including a violated core invariant, which often follows from an earlier
 * difference.
 */
function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function differencesOf(commands: readonly Command[], outputs: readonly (readonly string[])[]): readonly Difference[] {
  return outputs.flatMap((output, at) => {
    const command = commands[at];
    if (command === undefined) return [];
    const expected = comparable(command.expected);
    const actual = comparable(output);
    if (expected.join("\n") === actual.join("\n")) return [];
    return [{ line: command.line, command: command.text, expected, actual }];
  });
}

/** Returns the lines to compare. Log messages are excluded, because they differ between implementations. */
function comparable(lines: readonly string[]): readonly string[] {
  const counting = lines
    .map((line) => line.trimEnd())
    .filter((line) => !/^\s*((DEBUG|INFO|WARN|ERROR|FATAL) |$)/.test(line));
  return counting.length === 0 ? ["ok"] : counting;
}
