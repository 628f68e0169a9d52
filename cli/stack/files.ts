import { existsSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import type { Context } from "../command.ts";
import { parseDotenv } from "../compose/dotenv.ts";
import { newEffort } from "../compose/effort.ts";
import { type Loaded, loadCompose } from "../compose/load.ts";
import type { Variables } from "../compose/place.ts";
import { CliFailure } from "../failure.ts";
import { list, type Values } from "../flag.ts";
import { readStdin, readWhole } from "../read-whole.ts";
import { decodeText } from "../text/decode.ts";

/** Flags that select the compose files and control how they are read. */
export const composeFlags = {
  "compose-file": list(
    'Path to a Compose file, or "-" for stdin; later files override earlier files (default $COMPOSE_FILE or compose.yaml)',
    {
      short: "c",
    },
  ),
  "env-file": list("Read environment variables from this file instead of .env; later files override earlier files"),
  profile: list('Enable a profile, or "*" for all profiles (default $COMPOSE_PROFILES)', {
    placeholder: "string",
  }),
};

type Surroundings = Pick<Context, "directory" | "environment">;

interface Options {
  /** The stack name from the command line. It overrides the name in the files. */
  readonly stack?: string | undefined;
  readonly skipInterpolation?: boolean;
}

/** Loads compose files and the files that they reference. The shell's environment overrides .env and --env-file. */
export async function loadFiles(
  context: Surroundings,
  values: Values<typeof composeFlags>,
  { stack, skipInterpolation = false }: Options = {},
): Promise<Loaded> {
  const { directory } = context;
  const given = values["compose-file"].flatMap((name) => name.split(",")).filter((name) => name !== "");
  const names = given.length === 0 ? usualFiles(directory, variablesIn(directory, context, values).variables) : given;
  const first = names[0] ?? "-";
  const folder = first === "-" ? directory : dirname(resolve(directory, first));
  const files: { name: string; path: string; text: string }[] = [];
  for (const name of names) {
    const path = resolve(directory, name);
    const text = name === "-" ? decodeText(await readStdin()) : readText(path);
    if (text === undefined) throw new CliFailure(`${name}: no such file`);
    files.push({ name: name === "-" ? "stdin" : name, path, text });
  }
  const { variables, warnings } = variablesIn(folder, context, values);
  const profiles = values.profile.length > 0 ? values.profile : [variables["COMPOSE_PROFILES"] ?? ""];
  const loaded = loadCompose({
    files,
    directory: folder,
    variables,
    profiles: profiles.flatMap((name) => name.split(",")).map((name) => name.trim()),
    readText,
    stack,
    skipInterpolation,
  });
  return { ...loaded, warnings: [...warnings, ...loaded.warnings] };
}

/**
 * Returns the variables from --env-file (or the directory's .env by default), overridden by the caller's environment.
 */
function variablesIn(folder: string, { directory, environment }: Surroundings, values: Values<typeof composeFlags>) {
  const given = values["env-file"];
  const paths = given.length === 0 ? [join(folder, ".env")] : given.map((name) => resolve(directory, name));
  const files = paths.map((path) => {
    const name = relative(directory, path);
    const text = readText(path);
    if (text === undefined && given.length > 0) throw new CliFailure(`${name}: no such file`);
    return { name, text: text ?? "" };
  });
  const warnings: string[] = [];
  const variables: Variables = {
    ...parseDotenv(files, { variables: environment, warnings, effort: newEffort() }),
    ...environment,
  };
  return { variables, warnings };
}

const usualNames = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"];

/**
 * Finds the default files of docker compose. Parent directories are not searched, to avoid deploying the wrong stack.
 */
function usualFiles(directory: string, variables: Variables): readonly string[] {
  const listed = variables["COMPOSE_FILE"] ?? "";
  if (listed !== "") return listed.split(variables["COMPOSE_PATH_SEPARATOR"] || ":");
  const isHere = (name: string): boolean => existsSync(join(directory, name));
  const base = usualNames.find(isHere);
  if (base === undefined) {
    const all = `${usualNames.slice(0, -1).join(", ")} or ${usualNames.at(-1)}`;
    throw new CliFailure(
      `no compose file found in the current directory (expected ${all}): specify a file with -c, or use "-c -" for stdin`,
      125,
    );
  }
  const override = usualNames.map((name) => name.replace(".", ".override.")).find(isHere);
  return override === undefined ? [base] : [base, override];
}

/** Returns a function that reads a secret or config file as base64. */
export function dataReader(directory: string): (path: string) => string {
  return (path) => {
    const name = relative(directory, path);
    const data = contentOf(path, name);
    if (data === undefined) throw new CliFailure(`${name}: no such file`);
    return data.toString("base64");
  };
}

function readText(path: string): string | undefined {
  const content = contentOf(path, path);
  return content && decodeText(content);
}

/** Returns undefined if the path is missing or is a directory, such as a Python virtual environment named .env. */
function contentOf(path: string, name: string): Buffer | undefined {
  try {
    return readWhole(path, name);
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "ENOENT" || code === "EISDIR") return undefined;
    if (error instanceof CliFailure) throw error;
    throw new CliFailure(`failed to read ${name}: ${String(error)}`);
  }
}
