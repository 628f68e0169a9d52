import { parse, stringify } from "yaml";
import { type CodeBlock, splitCommands, tutorialPage } from "./code-blocks.ts";
import { dataRecipes } from "./data-recipes.ts";
import { excludedBlocks, excludedCommands } from "./exclusions.ts";
import { composeFiles, recipes, writeDockerfile } from "./recipes.ts";

export interface Script {
  readonly before: readonly string[];
  readonly commands: readonly string[];
  readonly after: readonly string[];
  readonly withoutSwarm: boolean;
  /** The content of compose.yml, if the example is a compose file. */
  readonly compose?: string;
}

/** Describes how to test a code block. */
export type Plan =
  | { readonly kind: "excluded"; readonly reason: string }
  | { readonly kind: "in-process" | "lab"; readonly script: Script }
  | { readonly kind: "daemon settings" | "prometheus" | "scenario" };

/** Chooses how to test a code block. Throws if the block is neither runnable nor excluded. */
export function planBlock(block: CodeBlock): Plan {
  const { language, text } = block;
  const reason = block.skipReason ?? excludedBlocks.find(({ matches }) => matches.test(text))?.reason;
  if (reason !== undefined) return { kind: "excluded", reason };
  if (language === "text") return { kind: "excluded", reason: "output or a diagram" };
  if (language === "console" && block.location.startsWith(`${tutorialPage}:`))
    return { kind: "excluded", reason: "getting-started.long.ts runs the tutorial" };
  if (/^(dockerswarm_sd|relabel)_configs:/.test(text)) return { kind: "prometheus" };
  if (/^----$/m.test(text)) return { kind: "scenario" };
  if (/^ +build:/m.test(text)) return { kind: "lab", script: buildSourceScript(text) };
  if (/^services:$/m.test(text)) return { kind: "in-process", script: buildComposeScript(text) };
  if (text.startsWith("x-skein:")) return { kind: "in-process", script: buildComposeScript(completeExcerpt(text)) };
  if (splitCommands(text).every((line) => /^(skeind |SKEIND_\w+=)/.test(line))) return { kind: "daemon settings" };
  return planShell(block);
}

function planShell(block: CodeBlock): Plan {
  const allCommands = splitCommands(block.text);
  const exclusions = allCommands.map((command) => excludedCommands.find(({ matches }) => matches.test(command)));
  const runnable = allCommands.filter((_, index) => exclusions[index] === undefined);
  if (runnable.length === 0) return { kind: "excluded", reason: exclusions[0]?.reason ?? "only comments" };
  const matchingRecipes = [...recipes, ...dataRecipes].filter(({ matches }) =>
    runnable.some((command) => matches.test(command)),
  );
  const needsLab = matchingRecipes.some((recipe) => recipe.needsLab === true);
  const replacements = [
    ...matchingRecipes.flatMap(({ replace = [] }) => replace),
    ...(needsLab ? [] : inProcessAddresses),
  ];
  const commands = runnable.map((command) =>
    replacements.reduce((text, [from, to]) => text.replace(from, to), command),
  );
  for (const command of commands) requireSafe(block, command, needsLab);
  const script = {
    before: matchingRecipes.flatMap(({ before = [] }) => before),
    commands,
    after: matchingRecipes.flatMap(({ after = [] }) => after),
    withoutSwarm: matchingRecipes.some(({ withoutSwarm }) => withoutSwarm === true),
  };
  return { kind: needsLab ? "lab" : "in-process", script };
}

const inProcessAddresses: readonly (readonly [RegExp, string])[] = [
  [/\/\/m1:2376/g, "//$API"],
  [/\/run\/skein\/skein\.sock/g, "$SOCKET"],
];

/** Programs that affect only the test cluster and the working directory. `ssh` is a fake that runs the command locally. */
const harmlessProgram = /^(on \w+ |follow )?(docker|skein|ssh|age|export|echo|printf|mkdir|gunzip|head|grep)\b/;
/** Matches URLs, paths and addresses that are outside the test cluster. */
const externalTarget =
  /\b(https?|tcp|unix):\/\/(?!\$)|docker (login|manifest|buildx)|[ >]\/(etc|var|usr|run|root|home|srv|opt)\/|-(advertise|listen)-addr[ =](?!\$|\[?::1\b)|swarm (join|reconnect) (?!.*\$M1)/;

/** Throws unless the command is known to be safe, because in-process examples run directly on the test machine. */
function requireSafe({ location }: CodeBlock, command: string, isInLab: boolean): void {
  const programs = command.replace(/'[^']*'|"[^"]*"/g, "''").split(/\s*(?:\|\|?|&&|;)\s*/);
  const isHarmless = programs.every((program) => harmlessProgram.test(program) || program === "restart_m1");
  if (isInLab || (isHarmless && !externalTarget.test(command) && !command.includes("…"))) return;
  throw new Error(
    `${location}: cannot run "${command}". Add a recipe to test/docs/recipes.ts, mark output as \`\`\`text, ` +
      'or put "<!-- not run: REASON -->" above the block.',
  );
}

/** Puts a service's `x-skein` key into a compose file. Only some settings allow a volume. */
function completeExcerpt(excerpt: string): string {
  const volumes = /^ {2}(backup|standby):/m.test(excerpt) ? ["data:/data"] : [];
  return stringify({ services: { app: { image: "shop", volumes, ...parse(excerpt) } }, volumes: { data: {} } });
}

type ComposeSection = Readonly<Record<string, { readonly external?: boolean; readonly name?: string } | null>>;

/** Returns a script that creates the objects that the compose file declares as external, and then deploys the file. */
function buildComposeScript(compose: string): Script {
  // The cast is unchecked, because `stack deploy` validates the file later.
  const file = parse(compose) as Readonly<Record<string, ComposeSection | undefined>>;
  const listExternalNames = (section: string): readonly string[] =>
    Object.entries(file[section] ?? {}).flatMap(([key, object]) =>
      object?.external === true ? [object.name ?? key] : [],
    );
  const before = [
    ...(compose.includes("to: offsite") ? ["skein backup target add --skip-check offsite /backups"] : []),
    ...Object.entries(composeFiles).flatMap(([name, command]) =>
      [`file: ${name}`, `- ${name}:`].some((text) => compose.includes(text)) ? [command] : [],
    ),
    ...["secret", "config"].flatMap((kind) =>
      listExternalNames(`${kind}s`).map((name) => `echo x | docker ${kind} create ${name} -`),
    ),
    ...listExternalNames("networks").map((name) => `docker network create --driver overlay ${name}`),
  ];
  const commands = ["skein stack deploy --detach --resolve-image never -c compose.yml shop"];
  return { before, commands, after: ['test -n "$(docker service ls -q)"'], withoutSwarm: false, compose };
}

/**
 * Returns a script that builds and deploys a compose file that has a build section. The script needs a real Docker
 * Engine.
 */
function buildSourceScript(compose: string): Script {
  const before = [writeDockerfile, `echo ${btoa(compose)} | base64 --decode >build.yml`];
  const commands = ["skein stack deploy -c build.yml shop"];
  return { before, commands, after: ["skein image ls --stack shop | grep shop_web"], withoutSwarm: false };
}

/** A shell function that retries a command until it succeeds, for about a minute. */
export const retryFunction = 'retry() { n=0; until "$@"; do n=$((n+1)); [ $n -lt 300 ] || return 1; sleep 0.2; done; }';
