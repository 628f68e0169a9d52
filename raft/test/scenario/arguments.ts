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
  get words(): readonly string[] {
    return this.all.filter(({ values }) => values === undefined).map(({ key }) => key);
  }

  word(at: number): string {
    const word = this.words[at];
    if (word === undefined) throw new ScenarioError(`"${this.#text}" is missing argument ${at + 1}`);
    return word;
  }

  number(at: number): number {
    return asNumber(this.word(at));
  }

  /** The positional arguments, parsed as member IDs. */
  get ids(): readonly number[] {
    return this.words.map(asNumber);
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

  numberOf(key: string): number | undefined {
    return this.numbers(key).at(-1);
  }

  requiredNumber(key: string): number {
    const number = this.numberOf(key);
    if (number === undefined) throw new ScenarioError(`"${this.#text}" is missing ${key}=`);
    return number;
  }

  flag(key: string): boolean {
    const value = this.value(key);
    return value === undefined ? false : asBoolean(value);
  }

  /** Rejects unknown options, because a typo would silently change what the scenario tests. */
  onlyOptions(...known: readonly string[]): void {
    const stranger = this.all.find(({ key, values }) => values !== undefined && !known.includes(key));
    if (stranger !== undefined) throw new ScenarioError(`"${this.#text}" has the unknown option ${stranger.key}=`);
  }
}

function asNumber(word: string): number {
  if (!/^\d+$/.test(word)) throw new ScenarioError(`"${word}" is not a number`);
  return Number(word);
}

export function asBoolean(word: string): boolean {
  if (/^(1|t|T|true|TRUE|True)$/.test(word)) return true;
  if (/^(0|f|F|false|FALSE|False)$/.test(word)) return false;
  throw new ScenarioError(`"${word}" is neither true nor false`);
}
