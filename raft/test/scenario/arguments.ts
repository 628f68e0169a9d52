import type { Argument, Command } from "./parse.ts";
import { ScenarioError } from "./scenario-error.ts";

/** Parses and validates the arguments of a command. */
export class Arguments {
  readonly all: readonly Argument[];
  readonly #text: string;

  constructor(command: Command) {
    this.all = command.arguments;
    this.#text = command.text;
  }

  /** The positional arguments, in order. */
  get positionals(): readonly string[] {
    return this.all.filter(({ values }) => values === undefined).map(({ key }) => key);
  }

  positional(at: number): string {
    const positional = this.positionals[at];
    if (positional === undefined) throw new ScenarioError(`"${this.#text}" is missing argument ${at + 1}`);
    return positional;
  }

  number(at: number): number {
    return asNumber(this.positional(at));
  }

  /** The positional arguments, parsed as member IDs. */
  get ids(): readonly number[] {
    return this.positionals.map(asNumber);
  }

  values(key: string): readonly string[] {
    return this.all.filter((argument) => argument.key === key).flatMap(({ values }) => values ?? []);
  }

  value(key: string): string | undefined {
    return this.values(key).at(-1);
  }

  numbers(key: string): readonly number[] {
    return this.values(key).map(asNumber);
  }

  optionalNumber(key: string): number | undefined {
    return this.numbers(key).at(-1);
  }

  requiredNumber(key: string): number {
    const number = this.optionalNumber(key);
    if (number === undefined) throw new ScenarioError(`"${this.#text}" is missing ${key}=`);
    return number;
  }

  flag(key: string): boolean {
    const value = this.value(key);
    return value === undefined ? false : asBoolean(value);
  }

  /** Rejects unknown options, because a typo would silently change what the scenario tests. */
  allowOptions(...known: readonly string[]): void {
    const unknownOption = this.all.find(({ key, values }) => values !== undefined && !known.includes(key));
    if (unknownOption !== undefined)
      throw new ScenarioError(`"${this.#text}" has the unknown option ${unknownOption.key}=`);
  }
}

function asNumber(positional: string): number {
  if (!/^\d+$/.test(positional)) throw new ScenarioError(`"${positional}" is not a number`);
  return Number(positional);
}

export function asBoolean(positional: string): boolean {
  if (/^(1|t|T|true|TRUE|True)$/.test(positional)) return true;
  if (/^(0|f|F|false|FALSE|False)$/.test(positional)) return false;
  throw new ScenarioError(`"${positional}" is neither true nor false`);
}
