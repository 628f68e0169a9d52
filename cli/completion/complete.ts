import type { Command } from "../command.ts";
import { type CommandEntry, type CommandGroup, commands, findByWord, isGroup } from "../commands.ts";
import { boolFlag, type Flag, type Flags } from "../flag.ts";
import { hasNames } from "./names.ts";

/* Computes shell completions from the command definitions: the command table, the flags and the usage lines. */

interface Completion {
  readonly mode: "words" | "prefixes" | "files";
  readonly candidates: readonly (readonly [word: string, description?: string])[];
}

export interface CompletionSources {
  readonly globalFlags: Flags;
  /** Lists the names for a placeholder such as SERVICE, from the daemon that `globalArguments` select. */
  readonly listNames: (
    placeholder: string,
    globalArguments: readonly string[],
    stack?: string,
  ) => Promise<readonly string[]>;
}

type NameSource = (placeholder: string, stack?: string) => Promise<readonly string[]>;

const nothing: Completion = { mode: "words", candidates: [] };
const files: Completion = { mode: "files", candidates: [] };

/** Returns the text for the scripts in scripts.ts. The last word is the word to complete, and may be empty. */
export async function complete(words: readonly string[], sources: CompletionSources): Promise<string> {
  const current = words.at(-1) ?? "";
  const { mode, candidates } = await completeLine(words.slice(0, -1), current, sources);
  const lines = candidates.filter(([word]) => word.startsWith(current)).map((candidate) => candidate.join("\t"));
  return `${[mode, ...lines].join("\n")}\n`;
}

async function completeLine(
  before: readonly string[],
  current: string,
  sources: CompletionSources,
): Promise<Completion> {
  const { globalFlags } = sources;
  const global = scanArguments(before, globalFlags, true);
  const globalArguments = before.slice(0, before.length - global.positionals.length);
  const names: NameSource = (placeholder, stack) =>
    sources.listNames(placeholder, global.pendingFlag ? [] : globalArguments, stack);
  const globalFlag = await completeFlag(global, current, { flags: globalFlags, names });
  if (globalFlag !== undefined) return globalFlag;
  const rest = [...global.positionals];
  let found: CommandEntry | CommandGroup | undefined = { summary: "", commands };
  while (found !== undefined && isGroup(found)) {
    const word = rest.shift();
    if (word === undefined)
      return {
        mode: "words",
        candidates: Object.entries(found.commands).map(([name, { summary }]) => [name, summary]),
      };
    found = findByWord(found.commands, word);
  }
  if (found === undefined) return nothing;
  const command = await found.load();
  const flags = { ...command.flags, help: boolFlag("Print usage", "h") };
  const scan = scanArguments(rest, flags, command.stopAtArguments === true);
  return (await completeFlag(scan, current, { flags, names })) ?? completeArgument(command, scan.positionals, names);
}

interface Scan {
  readonly positionals: readonly string[];
  readonly acceptsFlags: boolean;
  /** The flag whose value is the next word. */
  readonly pendingFlag?: string | undefined;
}

/** Follows the rules of `parseFlags`, but tolerates unknown flags and missing values. */
function scanArguments(words: readonly string[], flags: Flags, stopsAtArguments: boolean): Scan {
  const positionals: string[] = [];
  let acceptsFlags = true;
  let pendingFlag: string | undefined;
  for (const word of words) {
    if (pendingFlag !== undefined) pendingFlag = undefined;
    else if (acceptsFlags && word === "--") acceptsFlags = false;
    else if (acceptsFlags && /^-./.test(word)) pendingFlag = findFlagAwaitingValue(word, flags);
    else {
      positionals.push(word);
      acceptsFlags &&= !stopsAtArguments;
    }
  }
  return { positionals, acceptsFlags, pendingFlag };
}

function findFlagAwaitingValue(word: string, flags: Flags): string | undefined {
  const valueFlags = Object.entries(flags).filter(([, { placeholder }]) => placeholder !== undefined);
  if (word.startsWith("--")) return valueFlags.find(([name]) => word === `--${name}`)?.[0];
  // In a group such as -dc, the first letter that takes a value consumes the rest of the word.
  const names = word.split("").map((letter) => valueFlags.find(([, { short }]) => short === letter)?.[0]);
  return names.slice(0, -1).some((name) => name !== undefined) ? undefined : names.at(-1);
}

/** Returns undefined if the current word is neither a flag nor a flag's value. */
async function completeFlag(
  { acceptsFlags, pendingFlag }: Scan,
  current: string,
  { flags, names }: { readonly flags: Flags; readonly names: NameSource },
): Promise<Completion | undefined> {
  if (pendingFlag !== undefined) return completeValue(pendingFlag, flags[pendingFlag], names);
  if (!acceptsFlags || !current.startsWith("-")) return undefined;
  const [prefix, name = ""] = /^--([\w-]+)=/.exec(current) ?? [];
  if (prefix === undefined)
    return { mode: "words", candidates: Object.entries(flags).map(([key, { help }]) => [`--${key}`, help]) };
  const { mode, candidates } = await completeValue(name, flags[name], names);
  return { mode, candidates: candidates.map(([word]) => [prefix + word]) };
}

async function completeValue(name: string, flag: Flag<unknown> | undefined, names: NameSource): Promise<Completion> {
  if (flag?.placeholder === undefined) return nothing;
  // Help texts list the choices as ("a", "b") or ("a"|"b").
  const [choices] = /\("[\w-]+"(?:(?:, |\|)"[\w-]+")+\)/.exec(flag.help) ?? [];
  if (choices !== undefined) return toWords(choices.match(/[\w-]+/g) ?? []);
  const placeholder =
    name === "to" && /\bnode\b/.test(flag.help) ? "NODE" : name.replace(/-(?:add|rm)$/, "").toUpperCase();
  return hasNames(placeholder) ? toWords(await names(placeholder)) : files;
}

async function completeArgument({ usage }: Command, given: readonly string[], names: NameSource): Promise<Completion> {
  const tokens = usage.split(" ").filter((token) => token !== "[OPTIONS]");
  const parameters = tokens.filter((token) => !/^[a-z-]+$/.test(token));
  const parameter = parameters[given.length] ?? (parameters.at(-1)?.includes("...") ? parameters.at(-1) : undefined);
  if (parameter === undefined) return nothing;
  if (/\bfile\b/i.test(parameter)) return files;
  if (tokens[1] === "create") return nothing;
  const alternatives = parameter.replaceAll(/[[\]().]|=.*/g, "").split("|");
  const lists = alternatives.map(async (text) => {
    // In "context use NAME", the command group says what the name refers to.
    const isObjectOfGroup = text === "NAME" || (text === "URL" && tokens[0] === "route");
    const placeholder = isObjectOfGroup ? (tokens[0] ?? "").toUpperCase() : text;
    if (hasNames(placeholder)) return names(placeholder, given[parameters.indexOf("STACK")]);
    return /^[a-z]+$/.test(text) ? [text] : [];
  });
  const words = (await Promise.all(lists)).flat().filter((word) => !given.includes(word));
  return parameter.includes("=") ? { mode: "prefixes", candidates: words.map((word) => [`${word}=`]) } : toWords(words);
}

function toWords(words: readonly string[]): Completion {
  return { mode: "words", candidates: words.map((word) => [word]) };
}
