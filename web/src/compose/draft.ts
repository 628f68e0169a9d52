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

/** The user's input for a deploy. */
export interface Draft {
  /** If empty, the name in the file is used. */
  readonly stack: string;
  readonly text: string;
  /** Environment variables in .env format. */
  readonly variables: string;
  /** Other files that the compose file references, by base name, because browsers do not expose directories. */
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

/** Loads and validates the draft like `skein stack deploy`. Throws all errors together, one per line. */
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
  if (!stack) throw new CliFailure("A stack name is required. Enter it in the Stack field.");
  if (Object.keys(compose.services ?? {}).length === 0) {
    throw new CliFailure(
      disabled.length === 0
        ? "The file has no services."
        : "All services belong to profiles. Set COMPOSE_PROFILES under Environment variables.",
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
    if ((paths.get(name) ?? path) !== path) throw new CliFailure(`two files are named ${name}: rename one of them`);
    if (files.has(name)) paths.set(name, path);
    return files.get(name);
  };
}

function missing(path: string): never {
  throw new CliFailure(`${path.slice(1)} is missing: drop the file on this page`);
}

/** Credentials are sent only for images in the matching registry. */
function loginOf({ registry, username, password }: Draft, image: string): string | undefined {
  const serveraddress = registryOf(image);
  if (username === "" || serveraddress !== registryOf(`${registry || "docker.io"}/image`)) return undefined;
  return base64Of(JSON.stringify({ username, password, serveraddress })).replaceAll("+", "-").replaceAll("/", "_");
}

/** Sorts dropped files into the compose file, its .env file and referenced files. */
export async function withFiles(draft: Draft, dropped: readonly File[]): Promise<Partial<Draft>> {
  const large = dropped.find(({ size }) => size > fileBytesMax);
  if (large !== undefined) throw new Error(`${large.name} exceeds the 1 MiB limit for stack files.`);
  const texts = await Promise.all(
    dropped.map(async (file) => ({ file, text: decodeText(new Uint8Array(await file.arrayBuffer())) })),
  );
  // A file with services is not the main file if another file includes or extends it.
  const isNamed = ({ name }: File): boolean =>
    [draft, ...texts].some(({ text }) => text.replace(/#.*/g, "").includes(name));
  const [main, second] = texts.filter(({ file, text }) => /^(?:services|include):/m.test(text) && !isNamed(file));
  if (second !== undefined)
    throw new Error("Only one compose file is supported. Merge the files first with skein stack config.");
  const files = new Map(draft.files);
  for (const file of dropped) if (file !== main?.file) files.set(file.name, new Uint8Array(await file.arrayBuffer()));
  const variables = texts.find(({ file }) => file.name === ".env")?.text ?? draft.variables;
  return { files, variables, text: main?.text ?? draft.text };
}

/** Returns the equivalent CLI command. */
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
