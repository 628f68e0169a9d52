import { CliFailure } from "./failure.ts";
import { parseDuration } from "./text/duration.ts";
import { parseBytes, parseCpus } from "./text/size.ts";
import { nearest } from "./text/words.ts";

/** A command-line flag. `read` folds each occurrence into the value, starting from `initial`. */
export interface Flag<Value> {
  readonly short?: string | undefined;
  readonly help: string;
  /** The value's name in the help text. A flag without a placeholder is boolean. */
  readonly placeholder?: string;
  readonly initial: Value;
  /**
   * Declared as a method so that flags of any value type fit in one table. `before` is always this flag's previous
   * value.
   */
  read(raw: string, before: Value): Value;
}

export type Flags = Readonly<Record<string, Flag<unknown>>>;
export type Values<Given extends Flags> = {
  readonly [Name in keyof Given]: Given[Name] extends Flag<infer Value> ? Value : never;
};

interface Parsed<Given extends Flags> {
  readonly values: Values<Given>;
  readonly rest: readonly string[];
}

/** A single-valued flag. The last occurrence wins, and the default is undefined. */
function single<Value>(placeholder: string, read: (raw: string) => Value) {
  return (help: string, short?: string): Flag<Value | undefined> => ({
    help,
    short,
    placeholder,
    initial: undefined,
    read: (raw) => read(raw),
  });
}

export const text = single("string", (given) => given);
export const whole = single("uint", (given) => readWhole(given));
export const integer = single("int", (given) => readNumber(given, /^-?\d+$/));
export const ratio = single("float", (given) => readNumber(given, /^-?(?:\d+(?:\.\d+)?|\.\d+)$/));
export const duration = single("duration", parseDuration);
export const bytes = single("bytes", parseBytes);
export const cpus = single("decimal", parseCpus);

const timesMax = 10_000;

/** A repeatable flag. */
export function list(help: string, options: { short?: string; placeholder?: string } = {}): Flag<readonly string[]> {
  return parsedList((given) => given, help, { placeholder: "list", ...options });
}

/** A repeatable flag whose values are parsed individually. */
export function parsedList<Value>(
  read: (raw: string) => Value,
  help: string,
  options: { readonly short?: string; readonly placeholder: string },
): Flag<readonly Value[]> {
  return {
    help,
    ...options,
    initial: [],
    read: (given, before) => {
      if (before.length === timesMax) throw new CliFailure(`specified more than ${timesMax} times`);
      return [...before, read(given)];
    },
  };
}

/** A boolean flag. The value is undefined by default, and false for `--flag=false`. */
export function present(help: string, short?: string): Flag<boolean | undefined> {
  return { help, short, initial: undefined, read: readSwitch };
}

/**
 * Parses `argv`. Flags may appear anywhere before `--`, or only before the first argument if `stopAtArguments` is set.
 */
export function parseFlags<Given extends Flags>(
  flags: Given,
  argv: readonly string[],
  stopAtArguments = false,
): Parsed<Given> {
  const values: Record<string, unknown> = {};
  for (const [name, flag] of Object.entries(flags)) values[name] = flag.initial;
  let at = 0;
  const next = (): string | undefined => {
    at += 1;
    return argv[at - 1];
  };
  const take = (name: string, shown: string, attached: string | undefined): void => {
    const flag = flags[name] as Flag<unknown>; // Callers have checked that the flag exists.
    if (flag.placeholder !== undefined && attached === undefined && at >= argv.length) {
      throw new CliFailure(`flag needs an argument: ${shown}`, 125);
    }
    const given = attached ?? (flag.placeholder === undefined ? "true" : (next() ?? ""));
    values[name] = readFlag(flag, { given, name, before: values[name] });
  };
  const before: string[] = [];
  for (let word = next(); word !== undefined; word = next()) {
    if (word === "--") break;
    if (word.startsWith("--")) takeLong(flags, word, take);
    else if (word.startsWith("-") && word !== "-") takeShort(flags, word, take);
    else {
      before.push(word);
      if (stopAtArguments) break;
    }
  }
  return { values: values as Values<Given>, rest: before.concat(argv.slice(at)) }; // Each value was produced by its flag's `read`.
}

type Take = (name: string, shown: string, attached: string | undefined) => void;

function takeLong(flags: Flags, word: string, take: Take): void {
  const [, name = "", attached] = /^--([^=]*)(?:=([\s\S]*))?$/.exec(word) ?? [];
  if (!Object.hasOwn(flags, name)) throw unknownFlag(`unknown flag: --${name}`, name, flags);
  take(name, `--${name}`, attached);
}

/** `-dq` is two boolean flags. `-eA=1` and `-e A=1` are each one flag with a value. */
function takeShort(flags: Flags, word: string, take: Take): void {
  let letters = word.slice(1);
  while (letters !== "") {
    const letter = letters.slice(0, 1);
    const found = Object.entries(flags).find(([, flag]) => flag.short === letter);
    if (found === undefined) throw unknownFlag(`unknown shorthand flag: '${letter}' in ${word}`, letters, flags);
    const [name, flag] = found;
    letters = letters.slice(1);
    const attached = letters === "" ? undefined : letters.replace(/^=/, "");
    if (flag.placeholder !== undefined || letters.startsWith("=")) {
      take(name, `'${letter}' in ${word}`, attached);
      return;
    }
    take(name, `-${letter}`, undefined);
  }
}

function readFlag(flag: Flag<unknown>, given: { given: string; name: string; before: unknown }): unknown {
  try {
    return flag.read(given.given, given.before);
  } catch (error) {
    if (!(error instanceof CliFailure)) throw error;
    throw new CliFailure(`invalid argument "${given.given}" for "--${given.name}" flag: ${error.message}`, 125);
  }
}

function unknownFlag(message: string, name: string, flags: Flags): CliFailure {
  const meant = nearest(name, Object.keys(flags));
  return new CliFailure(meant === undefined ? message : `${message} (did you mean --${meant}?)`, 125);
}

function readSwitch(given: string): boolean {
  if (/^(1|t|true)$/i.test(given)) return true;
  if (/^(0|f|false)$/i.test(given)) return false;
  throw new CliFailure("must be true or false");
}

function readWhole(given: string): number {
  return readNumber(given, /^\d+$/);
}

function readNumber(given: string, pattern: RegExp): number {
  const value = Number(given);
  if (!pattern.test(given) || (Number.isInteger(value) && !Number.isSafeInteger(value))) {
    throw new CliFailure(pattern.source.startsWith("^\\d") ? "must be a non-negative integer" : "must be a number");
  }
  return value;
}
