import { existsSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { parseDotenv } from "../../client/compose/load/dotenv.ts";
import { type ComposeInput, type LoadResult, loadCompose } from "../../client/compose/load/loader.ts";
import { createParseBudget } from "../../client/compose/load/parse-budget.ts";
import type { Variables } from "../../client/compose/source-location.ts";
import { CliError } from "../../client/error.ts";
import { decodeText } from "../../client/text/encoding.ts";
import { getPreviewStack, previewFileName } from "../../model/shared/preview.ts";
import type { Context } from "../command.ts";
import { type FlagValues, stringListFlag } from "../flag.ts";
import { readFileLimited, readStdin } from "../read-limited.ts";

/** Flags that select the compose files and control how they are read. */
export const composeFlags = {
  "compose-file": stringListFlag(
    'Path to a Compose file, or "-" for stdin; later files override earlier files (default $COMPOSE_FILE or compose.yaml)',
    {
      short: "c",
    },
  ),
  "env-file": stringListFlag(
    "Read environment variables from this file instead of .env; later files override earlier files (default $COMPOSE_ENV_FILES)",
  ),
  profile: stringListFlag('Enable a profile, or "*" for all profiles (default $COMPOSE_PROFILES)', {
    placeholder: "string",
  }),
};

type FileContext = Pick<Context, "directory" | "environment">;

interface LoadOptions {
  /** The stack name from the command line. It overrides the name in the files. */
  readonly stack?: string | undefined;
  readonly skipInterpolation?: boolean;
  /** The name of a preview. The result then has the preview's stack name. */
  readonly preview?: string | undefined;
  /** Called before the files are parsed. */
  readonly onRead?: (texts: readonly string[], variables: Variables) => void;
  /** Returns whether Docker Compose has run these files. Their env files then keep the meaning that they had there. */
  readonly isFromCompose?: (loaded: LoadResult) => Promise<boolean>;
}

/** Loads compose files and the files that they reference. The shell's environment overrides .env and --env-file. */
export async function loadFiles(
  context: FileContext,
  values: FlagValues<typeof composeFlags>,
  { stack, skipInterpolation = false, preview, onRead, isFromCompose }: LoadOptions = {},
): Promise<LoadResult> {
  const { directory } = context;
  const input = values["compose-file"].flatMap((name) => name.split(",")).filter((name) => name !== "");
  const found = input.length === 0 ? loadVariables(directory, context, values) : undefined;
  const names = found === undefined ? input : findDefaultFiles(directory, found.variables);
  const first = names[0] ?? "-";
  const projectDirectory = first === "-" ? directory : dirname(resolve(directory, first));
  const files: { name: string; path: string; text: string }[] = [];
  for (const name of preview === undefined ? names : withPreviewFile(names, directory, projectDirectory)) {
    const path = resolve(directory, name);
    const text = name === "-" ? decodeText(await readStdin(), "stdin") : readText(path);
    if (text === undefined) throw new CliError(`${name}: no such file`);
    files.push({ name: name === "-" ? "stdin" : name, path, text });
  }
  // An --env-file may be a pipe, which can be read only once.
  const { variables, warnings, envFiles } =
    found !== undefined && values["env-file"].length > 0 ? found : loadVariables(projectDirectory, context, values);
  onRead?.(
    files.map(({ text }) => text),
    variables,
  );
  const profiles = values.profile.length > 0 ? values.profile : [variables["COMPOSE_PROFILES"] ?? ""];
  const defaultEnvFile = join(projectDirectory, ".env");
  const request = {
    files,
    directory: projectDirectory,
    variables: preview === undefined ? variables : { ...variables, SKEIN_PREVIEW: preview },
    profiles: profiles.flatMap((name) => name.split(",")).map((name) => name.trim()),
    readText,
    replacedEnvFile: envFiles.every((path) => path === defaultEnvFile) ? undefined : defaultEnvFile,
    stack,
    skipInterpolation,
    defersUnsupportedKeys: !skipInterpolation,
    warnings,
  };
  if (preview === undefined) return isFromCompose ? loadForOrigin(request, isFromCompose) : loadCompose(request);
  const parent = stack ?? loadCompose({ ...request, warnings: [] }).compose.name;
  // The caller reports a missing name.
  if (parent === undefined) return loadCompose(request);
  const name = getPreviewStack(parent, preview);
  const loaded = loadCompose({ ...request, stack: name });
  return { ...loaded, compose: { ...loaded.compose, name } };
}

/** Finding a Compose project needs the services of the files, so the files may be loaded twice. */
async function loadForOrigin(
  input: ComposeInput,
  isFromCompose: (loaded: LoadResult) => Promise<boolean>,
): Promise<LoadResult> {
  // A referenced file may be a pipe, which can be read only once.
  const texts = new Map<string, string | undefined>();
  const readOnce = (path: string): string | undefined =>
    (texts.has(path) ? texts : texts.set(path, input.readText(path))).get(path);
  const load = (options: Partial<ComposeInput>): LoadResult | CliError => {
    try {
      return loadCompose({ ...input, readText: readOnce, ...options });
    } catch (error) {
      if (error instanceof CliError) return error;
      throw error;
    }
  };
  let result = load({});
  const asCompose = result instanceof CliError ? load({ envFileFormat: "compose" }) : undefined;
  const readable = asCompose ?? result;
  if (!(readable instanceof CliError) && (await isFromCompose(readable)))
    result = asCompose ?? load({ envFileFormat: "compose" });
  if (result instanceof CliError) throw result;
  return result;
}

/** Appends the preview file, if the project has one and the command does not name it. */
function withPreviewFile(names: readonly string[], directory: string, projectDirectory: string): readonly string[] {
  const paths = [previewFileName, previewFileName.replace(".yml", ".yaml")].map((name) => join(projectDirectory, name));
  const path = paths.find((each) => existsSync(each));
  if (path === undefined || names.some((name) => paths.includes(resolve(directory, name)))) return names;
  return [...names, relative(directory, path)];
}

/**
 * Returns the variables from --env-file, COMPOSE_ENV_FILES or else the directory's .env, overridden by the caller's
 * environment.
 */
function loadVariables(
  projectDirectory: string,
  { directory, environment }: FileContext,
  values: FlagValues<typeof composeFlags>,
) {
  const fromVariable = environment["COMPOSE_ENV_FILES"]?.split(",").filter(Boolean) ?? [];
  const input = values["env-file"].length > 0 ? values["env-file"] : fromVariable;
  const paths = input.length === 0 ? [join(projectDirectory, ".env")] : input.map((name) => resolve(directory, name));
  const files = paths.map((path) => {
    const name = relative(directory, path);
    const text = readText(path);
    if (text === undefined && input.length > 0) throw new CliError(`${name}: no such file`);
    return { name, text: text ?? "" };
  });
  const warnings: string[] = [];
  const variables: Variables = {
    ...parseDotenv(files, { variables: environment, warnings, budget: createParseBudget() }),
    ...environment,
  };
  return { variables, warnings, envFiles: paths };
}

const defaultFileNames = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];

/**
 * Finds the compose files that docker compose would use by default. Does not search parent directories, because that
 * could deploy the wrong stack.
 */
function findDefaultFiles(directory: string, variables: Variables): readonly string[] {
  const composeFileVariable = variables["COMPOSE_FILE"] ?? "";
  if (composeFileVariable !== "") return composeFileVariable.split(variables["COMPOSE_PATH_SEPARATOR"] || ":");
  const fileExists = (name: string): boolean => existsSync(join(directory, name));
  const base = defaultFileNames.find(fileExists);
  if (base === undefined) {
    const all = `${defaultFileNames.slice(0, -1).join(", ")} or ${defaultFileNames.at(-1)}`;
    throw new CliError(
      `no compose file found in the current directory (expected ${all}): specify a file with -c, or use "-c -" for stdin`,
      125,
    );
  }
  const override = defaultFileNames.map((name) => name.replace(".", ".override.")).find(fileExists);
  return override === undefined ? [base] : [base, override];
}

/** Returns a function that reads a secret or config file as base64. */
export function createDataReader(directory: string): (path: string) => string {
  return (path) => {
    const name = relative(directory, path);
    const data = readOptionalFile(path, name);
    if (data === undefined) throw new CliError(`${name}: no such file`);
    return data.toString("base64");
  };
}

function readText(path: string): string | undefined {
  const content = readOptionalFile(path, path);
  return content && decodeText(content, path);
}

/**
 * Reads an optional file. Returns undefined if the path does not exist or is a directory. For example, .env may be a
 * Python virtual environment.
 */
function readOptionalFile(path: string, name: string): Buffer | undefined {
  try {
    return readFileLimited(path, name);
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "ENOENT" || code === "EISDIR") return undefined;
    if (error instanceof CliError) throw error;
    throw new CliError(`failed to read ${name}: ${String(error)}`);
  }
}
