import { convertLocalMounts, type MountState } from "../../../../client/compose/convert/local-mounts.ts";
import type { ProjectFile } from "../../../../client/compose/convert/uploads.ts";
import { checkStack } from "../../../../client/compose/convert/validate-stack.ts";
import { parseDotenv } from "../../../../client/compose/load/dotenv.ts";
import { loadCompose } from "../../../../client/compose/load/loader.ts";
import { createParseBudget } from "../../../../client/compose/load/parse-budget.ts";
import { listVariableUses } from "../../../../client/compose/load/variable-uses.ts";
import { CliError } from "../../../../client/error.ts";
import type { StackRequest } from "../../../../client/stack/request.ts";
import { decodeText, toBase64 } from "../../../../client/text/encoding.ts";
import { getRegistry } from "../../../../client/text/image.ts";
import { quoteShellArgument } from "../components/format.ts";
import { live } from "../data/live.ts";

/** The user's input for a deploy. */
export interface Draft {
  /** If empty, the name in the file is used. */
  readonly stack: string;
  readonly text: string;
  /** Environment variables in .env format. */
  readonly variables: string;
  /**
   * Other files that the compose file references. They are keyed by base name, because browsers do not expose the
   * directory of a dropped file.
   */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly shouldPrune: boolean;
  readonly shouldPull: boolean;
  readonly isAtomic: boolean;
  readonly message: string;
  readonly registry: string;
  readonly username: string;
  readonly password: string;
}

export const emptyDraft: Draft = {
  stack: "",
  text: "",
  variables: "",
  files: new Map(),
  shouldPrune: false,
  shouldPull: true,
  isAtomic: true,
  message: "",
  registry: "",
  username: "",
  password: "",
};

export const fileName = "compose.yml";
const maxFileBytes = 2 ** 20;

/** Loads and validates the draft like `skein stack deploy`. Throws all errors together, one per line. */
export function readDraft(
  draft: Draft,
  state: MountState = { specs: [] },
): { readonly request: StackRequest; readonly warnings: readonly string[] } {
  const warnings: string[] = [];
  const variables = parseDotenv([{ name: "variables", text: draft.variables }], {
    variables: {},
    warnings,
    budget: createParseBudget(),
  });
  const read = createFileReader(draft.files);
  const files = loadCompose({
    files: [{ name: fileName, text: draft.text }],
    directory: "/",
    isPasted: true,
    variables,
    profiles: (variables["COMPOSE_PROFILES"] ?? "").split(",").map((name) => name.trim()),
    stack: draft.stack || undefined,
    readText: (path) => {
      const bytes = read(path);
      return bytes && decodeText(bytes, path);
    },
  });
  const stack = draft.stack || files.compose.name;
  const project = { directory: "/", open: (path: string) => toProjectFile(path, read(path)) };
  const loadedCompose = convertLocalMounts(files, { stack: stack || "stack", project, state });
  const { compose, disabled, writtenName } = loadedCompose;
  const plan = checkStack(loadedCompose, stack || "stack", (path) => toBase64(read(path) ?? throwMissingFile(path)));
  if (!stack) throw new CliError("A stack name is required. Enter it in the Stack field.");
  // Reject a stack that the user may not access. Otherwise the plan would list all of the stack's objects as new,
  // because the API hides them from this user.
  const allowedStacks = live.snapshot().caller?.stacks;
  if (allowedStacks?.includes(stack) === false)
    throw new CliError(
      `You cannot deploy the stack ${stack}, because your access is limited to ${allowedStacks.join(", ")}. Change the name in the Stack field.`,
    );
  if (Object.keys(compose.services ?? {}).length === 0) {
    throw new CliError(
      disabled.length === 0
        ? "The file has no services."
        : "All services belong to profiles. Set COMPOSE_PROFILES under Environment variables.",
    );
  }
  const options = {
    atomic: draft.isAtomic ? undefined : false,
    message: draft.message,
    prune: draft.shouldPrune,
    "resolve-image": draft.shouldPull ? "always" : "changed",
  };
  const getRegistryAuth = (image: string): Promise<string | undefined> =>
    Promise.resolve(getRegistryAuthHeader(draft, image));
  return {
    request: {
      stack,
      compose,
      disabled,
      writtenName,
      variables: listVariableUses(Object.keys(compose.services ?? {}), loadedCompose.diagnostics),
      plan,
      options,
      getRegistryAuth,
    },
    warnings: [...warnings, ...loadedCompose.warnings, ...loadedCompose.notes],
  };
}

function createFileReader(files: Draft["files"]): (path: string) => Uint8Array | undefined {
  const paths = new Map<string, string>();
  return (path) => {
    const name = path.slice(path.lastIndexOf("/") + 1);
    if ((paths.get(name) ?? path) !== path) throw new CliError(`two files are named ${name}: rename one of them`);
    if (files.has(name)) paths.set(name, path);
    return files.get(name);
  };
}

function toProjectFile(path: string, bytes: Uint8Array | undefined): ProjectFile {
  if (bytes === undefined)
    throw new CliError("is missing (drop a file on this page, or upload a directory with 'skein stack deploy')");
  // Browsers do not expose file modes.
  return { path, size: bytes.length, isExecutable: bytes[0] === 0x23 && bytes[1] === 0x21, read: () => bytes };
}

function throwMissingFile(path: string): never {
  throw new CliError(`${path.slice(1)} is missing: drop the file on this page`);
}

/**
 * Returns the X-Registry-Auth header, but only if the image is in the registry for which the user entered credentials.
 */
function getRegistryAuthHeader({ registry, username, password }: Draft, image: string): string | undefined {
  const serveraddress = getRegistry(image);
  if (username === "" || serveraddress !== getRegistry(`${registry || "docker.io"}/image`)) return undefined;
  return toBase64(JSON.stringify({ username, password, serveraddress })).replaceAll("+", "-").replaceAll("/", "_");
}

/** Classifies dropped files as the compose file, its .env file, or files that it references. */
export async function addDroppedFiles(draft: Draft, dropped: readonly File[]): Promise<Partial<Draft>> {
  const oversizedFile = dropped.find(({ size }) => size > maxFileBytes);
  if (oversizedFile !== undefined) throw new Error(`${oversizedFile.name} exceeds the 1 MiB limit for stack files.`);
  // The other files may be binary, such as a keystore.
  const texts = await Promise.all(
    dropped
      .filter(({ name }) => /\.(ya?ml|env)$|compose/i.test(name))
      .map(async (file) => ({ file, text: decodeText(new Uint8Array(await file.arrayBuffer()), file.name) })),
  );
  // A file with services is not the main file if another file includes or extends it.
  const isReferenced = ({ name }: File): boolean =>
    [draft, ...texts].some(({ text }) => text.replace(/#.*/g, "").includes(name));
  const [main, second] = texts.filter(({ file, text }) => /^(?:services|include):/m.test(text) && !isReferenced(file));
  if (second !== undefined)
    throw new Error("Only one compose file is supported. Merge the files first with 'skein stack config'.");
  const files = new Map(draft.files);
  for (const file of dropped) if (file !== main?.file) files.set(file.name, new Uint8Array(await file.arrayBuffer()));
  const variables = texts.find(({ file }) => file.name === ".env")?.text ?? draft.variables;
  return { files, variables, text: main?.text ?? draft.text };
}

/** Returns the equivalent CLI command. */
export function formatDeployCommand(
  { stack, shouldPrune, shouldPull, isAtomic, message, username }: Draft,
  isDryRun: boolean,
): string {
  const flags = {
    "--dry-run": isDryRun,
    "--atomic=false": !isAtomic,
    [`--message ${quoteShellArgument(message)}`]: message !== "",
    "--prune": shouldPrune,
    "--resolve-image changed": !shouldPull,
    "--with-registry-auth": username !== "",
  };
  const enabledFlags = Object.entries(flags).flatMap(([flag, isSet]) => (isSet ? [flag] : []));
  return [
    "skein stack deploy -c",
    fileName,
    ...enabledFlags,
    ...(stack === "" ? [] : [quoteShellArgument(stack)]),
  ].join(" ");
}
