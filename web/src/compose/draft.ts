import { checkStack } from "../../../cli/compose/check.ts";
import { parseDotenv } from "../../../cli/compose/dotenv.ts";
import { newEffort } from "../../../cli/compose/effort.ts";
import { loadCompose } from "../../../cli/compose/load.ts";
import { CliFailure } from "../../../cli/failure.ts";
import type { StackRequest } from "../../../cli/stack/deploy-stack.ts";
import { base64Of } from "../../../cli/text/base64.ts";
import { decodeText } from "../../../cli/text/decode.ts";
import { registryOf } from "../../../cli/text/image.ts";
import { shellWord } from "../parts/text.ts";

/** All that somebody has entered for a deploy. */
export interface Draft {
  /** Without one the file's own name counts. */
  readonly stack: string;
  readonly text: string;
  /** As a .env file has them. */
  readonly variables: string;
  /** Other files that the compose file names. Browsers do not tell their folders. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly prunes: boolean;
  readonly pulls: boolean;
  readonly registry: string;
  readonly username: string;
  readonly password: string;
}

export const emptyDraft: Draft = {
  stack: "",
  text: "",
  variables: "",
  files: new Map(),
  prunes: false,
  pulls: true,
  registry: "",
  username: "",
  password: "",
};

export const fileName = "compose.yml";
const fileBytesMax = 2 ** 20;

/** Reads and checks the draft as `skein stack deploy` does with files. Throws all its errors, one on each line. */
export function readDraft(draft: Draft): { readonly request: StackRequest; readonly warnings: readonly string[] } {
  const warnings: string[] = [];
  const variables = parseDotenv([{ name: "variables", text: draft.variables }], {
    variables: {},
    warnings,
    effort: newEffort(),
  });
  const read = fileReader(draft.files);
  const loaded = loadCompose({
    files: [{ name: fileName, text: draft.text }],
    directory: "/",
    isPasted: true,
    variables,
    profiles: (variables["COMPOSE_PROFILES"] ?? "").split(",").map((name) => name.trim()),
    stack: draft.stack || undefined,
    readText: (path) => {
      const bytes = read(path);
      return bytes && decodeText(bytes);
    },
  });
  const { compose, disabled } = loaded;
  const stack = draft.stack || compose.name;
  const plan = checkStack(loaded, stack || "stack", (path) => base64Of(read(path) ?? missing(path)));
  if (!stack) throw new CliFailure("The stack has no name: give it one above the file.");
  if (Object.keys(compose.services ?? {}).length === 0) {
    throw new CliFailure(
      disabled.length === 0
        ? "The file has no services."
        : "All services have profiles: set COMPOSE_PROFILES under Variables.",
    );
  }
  const options = { prune: draft.prunes, "resolve-image": draft.pulls ? "always" : "changed" };
  const loginFor = (image: string): Promise<string | undefined> => Promise.resolve(loginOf(draft, image));
  return {
    request: { stack, compose, disabled, plan, options, loginFor },
    warnings: [...warnings, ...loaded.warnings],
  };
}

function fileReader(files: Draft["files"]): (path: string) => Uint8Array | undefined {
  const paths = new Map<string, string>();
  return (path) => {
    const name = path.slice(path.lastIndexOf("/") + 1);
    if ((paths.get(name) ?? path) !== path) throw new CliFailure(`two files are called ${name}: rename one of them`);
    if (files.has(name)) paths.set(name, path);
    return files.get(name);
  };
}

function missing(path: string): never {
  throw new CliFailure(`${path.slice(1)} is not here: drop it on this page`);
}

/** The login goes with images of its own registry alone. */
function loginOf({ registry, username, password }: Draft, image: string): string | undefined {
  const serveraddress = registryOf(image);
  if (username === "" || serveraddress !== registryOf(`${registry || "docker.io"}/image`)) return undefined;
  return base64Of(JSON.stringify({ username, password, serveraddress })).replaceAll("+", "-").replaceAll("/", "_");
}

/** What dropped files add to a draft: the compose file, its variables, and files that it names. */
export async function withFiles(draft: Draft, dropped: readonly File[]): Promise<Partial<Draft>> {
  const large = dropped.find(({ size }) => size > fileBytesMax);
  if (large !== undefined) throw new Error(`${large.name} is larger than 1 MiB, which no file of a stack may be.`);
  const texts = await Promise.all(
    dropped.map(async (file) => ({ file, text: decodeText(new Uint8Array(await file.arrayBuffer())) })),
  );
  // A file with services may also be one that another includes or extends.
  const isNamed = ({ name }: File): boolean =>
    [draft, ...texts].some(({ text }) => text.replace(/#.*/g, "").includes(name));
  const [main, second] = texts.filter(({ file, text }) => /^(?:services|include):/m.test(text) && !isNamed(file));
  if (second !== undefined)
    throw new Error("These are several compose files: merge them first, with skein stack config.");
  const files = new Map(draft.files);
  for (const file of dropped) if (file !== main?.file) files.set(file.name, new Uint8Array(await file.arrayBuffer()));
  const variables = texts.find(({ file }) => file.name === ".env")?.text ?? draft.variables;
  return { files, variables, text: main?.text ?? draft.text };
}

/** The command that does the same. */
export function commandOf({ stack, prunes, pulls, username }: Draft, isDryRun: boolean): string {
  const flags = {
    "--dry-run": isDryRun,
    "--prune": prunes,
    "--resolve-image changed": !pulls,
    "--with-registry-auth": username !== "",
  };
  const given = Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? [flag] : []));
  return ["skein stack deploy -c", fileName, ...given, ...(stack === "" ? [] : [shellWord(stack)])].join(" ");
}
