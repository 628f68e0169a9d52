import type { Api } from "../../../../client/api/api.ts";
import { withProjectData } from "../../../../client/compose/convert/adopted-project.ts";
import {
  convertLocalMounts,
  listLocalMounts,
  type MountState,
} from "../../../../client/compose/convert/local-mounts.ts";
import { imageLabel, namespaceLabel } from "../../../../client/compose/convert/stack-plan.ts";
import type { ProjectFile } from "../../../../client/compose/convert/uploads.ts";
import { checkStack } from "../../../../client/compose/convert/validate-stack.ts";
import { parseDotenv } from "../../../../client/compose/load/dotenv.ts";
import { type LoadResult, loadCompose } from "../../../../client/compose/load/loader.ts";
import { createParseBudget } from "../../../../client/compose/load/parse-budget.ts";
import { listVariableUses } from "../../../../client/compose/load/variable-uses.ts";
import type { Compose } from "../../../../client/compose/schema/compose-file.ts";
import { CliError } from "../../../../client/error.ts";
import { findComposeProject } from "../../../../client/stack/compose-project.ts";
import { readMountState } from "../../../../client/stack/mount-state.ts";
import type { StackRequest } from "../../../../client/stack/request.ts";
import { decodeText, toBase64 } from "../../../../client/text/encoding.ts";
import { getRegistry } from "../../../../client/text/image.ts";
import { fromBase64 } from "../data/drafts.ts";
import { live } from "../data/live.ts";
import { type Draft, fileName } from "./draft.ts";
import type { Finding } from "./findings.tsx";

interface ReadResult {
  readonly request: StackRequest;
  readonly findings: readonly Finding[];
}

type FileReader = (path: string) => Uint8Array | undefined;

/**
 * Loads and validates the draft like `skein stack deploy`. Throws all errors together, one per line. A mere `check`
 * sends requests only if the result depends on the cluster, because the editor repeats it after each edit.
 */
export async function readDraft(api: Api, draft: Draft, purpose: "check" | "deploy"): Promise<ReadResult> {
  const read = createFileReader(draft);
  const first = loadDraft(draft, read);
  const stack = draft.stack || first.compose.name;
  checkAccess(stack);
  const readsCluster = stack && (purpose === "deploy" || listLocalMounts(first.compose).length > 0);
  const adopted = readsCluster
    ? await findComposeProject(api, first, stack, draft.composeProject || undefined)
    : undefined;
  // An upload must not replace a bind mount that has data.
  const state = readsCluster ? await readMountState(api, stack) : { specs: [] };
  const project = { directory: "/", open: (path: string) => toProjectFile(path, read(path)) };
  const name = stack || "stack";
  const files = adopted
    ? withProjectData(loadDraft(draft, read, "compose"), {
        stack: name,
        project: adopted.project,
        files: project,
        nodePaths: undefined,
      })
    : first;
  const loaded = convertLocalMounts(files, { stack: name, project, state });
  const { compose, disabled, writtenName } = loaded;
  rejectBuilds(loaded);
  const plan = checkStack(loaded, name, (path) => toBase64(read(path) ?? throwMissingFile(path)));
  if (!stack) throw new CliError("A stack name is required. Enter it in the Stack field.");
  const keys = Object.keys(compose.services ?? {});
  if (keys.length === 0) {
    throw new CliError(
      disabled.length === 0
        ? "The file has no services."
        : "All services belong to profiles. Set COMPOSE_PROFILES under Environment variables.",
    );
  }
  const warnings = [...listNameWarnings(loaded, stack), ...listUnusedVariables(draft, loaded), ...loaded.warnings];
  return {
    request: {
      stack,
      compose: draft.shouldPull && draft.origin?.exported !== undefined ? withRequestedImages(compose, state) : compose,
      disabled,
      writtenName,
      variables: listVariableUses(keys, loaded.diagnostics),
      plan,
      options: {
        atomic: draft.isAtomic ? undefined : false,
        message: draft.message,
        prune: draft.shouldPrune,
        "resolve-image": draft.shouldPull ? "always" : "changed",
        "compose-project": draft.composeProject || undefined,
      },
      ...(adopted?.isNew === true && { takeover: adopted.project }),
      getRegistryAuth: (image) => Promise.resolve(getRegistryAuthHeader(draft, image)),
    },
    findings: [
      ...warnings.map((text) => ({ level: "warning", text }) as const),
      ...loaded.notes.map((text) => ({ level: "note", text }) as const),
    ],
  };
}

function loadDraft(draft: Draft, read: FileReader, envFileFormat?: "compose"): LoadResult {
  const readText = (path: string, reader = read): string | undefined => {
    const bytes = reader(path);
    return bytes && decodeText(bytes, path);
  };
  const warnings: string[] = [];
  const dotenvFiles = [
    // The file may also be the `env_file` of a service, under another path.
    { name: ".env", text: readText(".env", createFileReader(draft)) ?? "" },
    { name: "variables", text: draft.variables },
  ];
  const variables = parseDotenv(dotenvFiles, { variables: {}, warnings, budget: createParseBudget(), envFileFormat });
  try {
    return loadCompose({
      files: [{ name: fileName, text: draft.text }],
      directory: "/",
      isPasted: true,
      variables,
      warnings,
      profiles: (variables["COMPOSE_PROFILES"] ?? "").split(",").map((name) => name.trim()),
      stack: draft.stack || undefined,
      envFileFormat,
      readText,
    });
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    throw new CliError(error.message.replaceAll(/: no such file$/gm, "$&: drop the file on this page"));
  }
}

/** An export pins each image. To pull newer images, a service returns to the tag that its deploy has requested. */
function withRequestedImages(compose: Compose, { specs }: MountState): Compose {
  const services = Object.entries(compose.services ?? {}).map(([key, service]) => {
    const spec = specs.find(({ Name, Labels }) => Name === `${Labels[namespaceLabel]}_${key}`);
    const isUnedited = spec?.TaskTemplate.ContainerSpec.Image === service.image;
    const image = isUnedited ? spec?.Labels[imageLabel] : undefined;
    return [key, image === undefined ? service : { ...service, image }] as const;
  });
  return { ...compose, services: Object.fromEntries(services) };
}

/** The API hides other stacks from the user, so the plan would list all of the stack's objects as new. */
function checkAccess(stack: string | undefined): void {
  const allowedStacks = live.snapshot().caller?.stacks;
  if (stack && allowedStacks?.includes(stack) === false)
    throw new CliError(
      `You cannot deploy the stack ${stack}, because your access is limited to ${allowedStacks.join(", ")}. Change the name in the Stack field.`,
    );
}

/** The loader has dropped the build sections, so `checkStack` would advise the user to add one. */
function rejectBuilds({ compose, diagnostics }: LoadResult): void {
  const errors = [...diagnostics.findings].flatMap(([text, { location }]) => {
    const [section, key = "", field] = location.path;
    const service = section === "services" && field === "build" ? compose.services?.[key] : undefined;
    if (service === undefined || service.image) return [];
    return `${text.slice(0, text.indexOf(" "))} services.${key}.build: the dashboard cannot build images: push the image and name it under "image", or deploy with 'skein stack deploy'`;
  });
  if (errors.length > 0) throw new CliError(errors.join("\n"));
}

function listNameWarnings({ compose: { name } }: LoadResult, stack: string): readonly string[] {
  if (!name || name.toLowerCase() === stack.toLowerCase()) return [];
  return [`The file is named ${name}, but it is deployed as stack ${stack}. To deploy ${name}, empty the Stack field.`];
}

/** Users expect a typed variable to reach the containers, but it only fills in the file. */
function listUnusedVariables(draft: Draft, { compose, diagnostics }: LoadResult): readonly string[] {
  const texts = [draft.text, draft.variables, ...draft.files.map(([, content]) => atob(content))];
  const used = new Set([
    ...texts.flatMap((text) => [...text.matchAll(/\$\{?(\w+)/g)].map(([, name]) => name)),
    // A line of an `env_file` may consist of a name only.
    ...texts.slice(2).flatMap((text) => text.match(/^\w+(?=\s*$)/gm) ?? []),
    ...[...diagnostics.variableUses.values()].flatMap((uses) => [...uses.keys()]),
    ...[compose.secrets, compose.configs].flatMap((files = {}) =>
      Object.values(files).map((file) => file?.environment),
    ),
  ]);
  const context = { variables: {}, warnings: [], budget: createParseBudget() };
  return Object.keys(parseDotenv([{ name: "variables", text: draft.variables }], context))
    .filter((name) => !used.has(name) && !/^COMPOSE_(PROFILES|PROJECT_NAME)$/.test(name))
    .map(
      (name) =>
        `The variable ${name} has no effect, because the file does not contain \${${name}}. To set it in a container, add it under the service's "environment".`,
    );
}

function createFileReader(draft: Draft): FileReader {
  const [files, paths] = [new Map(draft.files), new Map<string, string>()];
  return (path) => {
    const name = path.slice(path.lastIndexOf("/") + 1);
    if ((paths.get(name) ?? path) !== path) throw new CliError(`two files are named ${name}: rename one of them`);
    const content = files.get(name);
    if (content === undefined) return undefined;
    paths.set(name, path);
    return fromBase64(content);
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
