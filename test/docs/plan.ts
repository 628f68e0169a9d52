import { parse } from "yaml";
import { type CodeBlock, splitCommands } from "./code-blocks.ts";
import { excludedBlocks, excludedCommands } from "./exclusions.ts";
import { recipes } from "./recipes.ts";

export interface Script {
  readonly before: readonly string[];
  readonly commands: readonly string[];
  readonly after: readonly string[];
  readonly withoutSwarm: boolean;
  /** The content of compose.yml, if the example is a compose file. */
  readonly compose?: string;
}

/** How a code block is tested. */
export type Plan =
  | { readonly kind: "excluded"; readonly reason: string }
  | { readonly kind: "in-process" | "lab"; readonly script: Script }
  | { readonly kind: "daemon settings" | "prometheus" | "scenario" };

/** Throws if the block can neither run nor is excluded with a reason. */
export function planBlock(block: CodeBlock): Plan {
  const { language, text } = block;
  const reason = block.skipReason ?? excludedBlocks.find(({ matches }) => matches.test(text))?.reason;
  if (reason !== undefined) return { kind: "excluded", reason };
  if (language === "text") return { kind: "excluded", reason: "output or a diagram" };
  if (/^(dockerswarm_sd|relabel)_configs:/.test(text)) return { kind: "prometheus" };
  if (/^----$/m.test(text)) return { kind: "scenario" };
  if (/^services:$/m.test(text)) return { kind: "in-process", script: composeScript(text) };
  if (splitCommands(text).every((line) => /^(skeind |SKEIND_\w+=)/.test(line))) return { kind: "daemon settings" };
  return planShell(block);
}

function planShell(block: CodeBlock): Plan {
  const written = splitCommands(block.text);
  const exclusions = written.map((command) => excludedCommands.find(({ matches }) => matches.test(command)));
  const runnable = written.filter((_, at) => exclusions[at] === undefined);
  if (runnable.length === 0) return { kind: "excluded", reason: exclusions[0]?.reason ?? "only comments" };
  const applied = recipes.filter(({ matches }) => runnable.some((command) => matches.test(command)));
  const needsLab = applied.some((recipe) => recipe.needsLab === true);
  const replacements = [...applied.flatMap(({ replace = [] }) => replace), ...(needsLab ? [] : inProcessAddresses)];
  const commands = runnable.map((command) =>
    replacements.reduce((text, [from, to]) => text.replace(from, to), command),
  );
  for (const command of commands) requireSafe(block, command, needsLab);
  const script = {
    before: applied.flatMap(({ before = [] }) => before),
    commands,
    after: applied.flatMap(({ after = [] }) => after),
    withoutSwarm: applied.some(({ withoutSwarm }) => withoutSwarm === true),
  };
  return { kind: needsLab ? "lab" : "in-process", script };
}

const inProcessAddresses: readonly (readonly [RegExp, string])[] = [
  [/\/\/m1:2376/g, "//$API"],
  [/\/run\/skein\/skein\.sock/g, "$SOCKET"],
];

/** Programs that change nothing outside the test's cluster and directory. `ssh` is a stand-in that runs the command locally. */
const harmlessProgram = /^(on \w+ |follow )?(docker|skein|ssh|age|export|echo|printf|mkdir|gunzip|head|grep)\b/;
/** URLs and paths outside the test, and commands that connect to an address. */
const outside =
  /\b(https?|tcp|unix):\/\/(?!\$)|docker (login|manifest|buildx)|[ >]\/(etc|var|usr|run|root|home|srv|opt)\/|-(advertise|listen)-addr[ =](?!\$|\[?::1\b)|swarm (join|reconnect) (?!.*\$M1)/;

/** In-process examples run on the machine that runs the tests, so an unknown command is never tried. */
function requireSafe({ location }: CodeBlock, command: string, isInLab: boolean): void {
  const programs = command.replace(/'[^']*'|"[^"]*"/g, "''").split(/\s*(?:\|\|?|&&|;)\s*/);
  const isHarmless = programs.every((program) => harmlessProgram.test(program) || program === "restart_m1");
  if (isInLab || (isHarmless && !outside.test(command) && !command.includes("…"))) return;
  throw new Error(
    `${location}: no test can run "${command}". Add a recipe to test/docs/recipes.ts, mark output as \`\`\`text, ` +
      'or put "<!-- not run: REASON -->" above the block.',
  );
}

type Declared = Readonly<Record<string, { readonly external?: boolean; readonly name?: string } | null>>;

/** Creates the file's external objects, and deploys the file. */
function composeScript(compose: string): Script {
  const file = parse(compose) as Readonly<Record<string, Declared | undefined>>; // The deploy validates the file.
  const external = (section: string): readonly string[] =>
    Object.entries(file[section] ?? {}).flatMap(([key, object]) =>
      object?.external === true ? [object.name ?? key] : [],
    );
  const before = [
    ...["secret", "config"].flatMap((kind) =>
      external(`${kind}s`).map((name) => `echo x | docker ${kind} create ${name} -`),
    ),
    ...external("networks").map((name) => `docker network create --driver overlay ${name}`),
  ];
  const commands = ["skein stack deploy --detach --resolve-image never -c compose.yml shop"];
  return { before, commands, after: ['test -n "$(docker service ls -q)"'], withoutSwarm: false, compose };
}

/** Runs a command until it succeeds, for at most a minute or so. */
export const retryFunction = 'retry() { n=0; until "$@"; do n=$((n+1)); [ $n -lt 300 ] || return 1; sleep 0.2; done; }';
