import { ScenarioCluster, unknownCommand } from "./cluster.ts";
import { type Command, parseScenario } from "./parse.ts";
import { ScenarioError } from "./scenario-error.ts";

/**
 * A command whose output differs from the expected output in the file. `expected` and `actual` omit the lines that are
 * not compared.
 */
interface Difference {
  readonly line: number;
  readonly command: string;
  readonly expected: readonly string[];
  readonly actual: readonly string[];
}

export interface ScenarioResult {
  readonly commands: readonly Command[];
  /** The full output of each command. */
  readonly outputs: readonly (readonly string[])[];
  readonly differences: readonly Difference[];
  /** The error that aborted the scenario, prefixed with its line number. */
  readonly error: string | undefined;
}

/** Runs a scenario until it completes or a command cannot be executed. */
export function runScenario(text: string): ScenarioResult {
  const outputs: (readonly string[])[] = [];
  let commands: readonly Command[] = [];
  try {
    commands = parseScenario(text);
    const cluster = new ScenarioCluster();
    for (const command of commands) outputs.push(runCommand(cluster, command));
  } catch (error) {
    return { commands, outputs, differences: findDifferences(commands, outputs), error: getErrorMessage(error) };
  }
  return { commands, outputs, differences: findDifferences(commands, outputs), error: undefined };
}

function runCommand(cluster: ScenarioCluster, command: Command): readonly string[] {
  try {
    const output = cluster.run(command);
    if (output[0] === unknownCommand && command.expected[0] !== unknownCommand) {
      throw new ScenarioError(`${unknownCommand} "${command.name}"`);
    }
    return output;
  } catch (error) {
    throw new ScenarioError(`${command.line}: ${getErrorMessage(error)}`);
  }
}

/**
 * Returns the message of any error, including an invariant violation in the core. A violation is reported together with
 * the output differences, because an earlier difference often explains it.
 */
function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function findDifferences(commands: readonly Command[], outputs: readonly (readonly string[])[]): readonly Difference[] {
  return outputs.flatMap((output, at) => {
    const command = commands[at];
    if (command === undefined) return [];
    const expected = stripLogLines(command.expected);
    const actual = stripLogLines(output);
    if (expected.join("\n") === actual.join("\n")) return [];
    return [{ line: command.line, command: command.text, expected, actual }];
  });
}

/** Returns the lines to compare. Log messages are excluded, because they differ between implementations. */
function stripLogLines(lines: readonly string[]): readonly string[] {
  const compared = lines
    .map((line) => line.trimEnd())
    .filter((line) => !/^\s*((DEBUG|INFO|WARN|ERROR|FATAL) |$)/.test(line));
  return compared.length === 0 ? ["ok"] : compared;
}
