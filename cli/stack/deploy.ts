import type { Api } from "../../client/api/api.ts";
import { withProjectData } from "../../client/compose/convert/adopted-project.ts";
import { convertLocalMounts, listLocalMounts } from "../../client/compose/convert/local-mounts.ts";
import { checkStack } from "../../client/compose/convert/validate-stack.ts";
import type { LoadResult } from "../../client/compose/load/loader.ts";
import { listVariableUses } from "../../client/compose/load/variable-uses.ts";
import type { Compose } from "../../client/compose/schema/compose-file.ts";
import { CliError } from "../../client/error.ts";
import { type AdoptedProject, findComposeProject } from "../../client/stack/compose-project.ts";
import { deployStack } from "../../client/stack/deploy-stack.ts";
import { findNodePaths, readMountState } from "../../client/stack/mount-state.ts";
import type { StackRequest } from "../../client/stack/request.ts";
import { listStackServices } from "../../client/stack/services.ts";
import { enforceStrict } from "../../client/stack/warnings.ts";
import type { Info } from "../../model/api/responses.ts";
import { getRegistryAuthHeader } from "../api/registry-auth.ts";
import type { BuildOptions, BuiltImages } from "../build/build-stack.ts";
import { type Context, command } from "../command.ts";
import { boolFlag, type FlagValues, stringFlag } from "../flag.ts";
import { type DeployAttempt, findStackName, reportFailedAttempt } from "./deploy-attempt.ts";
import { composeFlags, createDataReader, loadFiles } from "./files.ts";
import { previewFlags, toPreviewOptions } from "./preview-flags.ts";
import { openProjectFiles } from "./project-files.ts";
import { revisionFlags } from "./revision-flags.ts";
import { findCaller } from "./viewer.ts";

const flags = {
  ...revisionFlags,
  ...composeFlags,
  ...previewFlags,
  atomic: boolFlag(
    "If the deploy fails, roll the stack back to what was running before (default true, unless the failed service has another failure action)",
  ),
  "compose-project": stringFlag(
    'The Docker Compose project that a new stack takes over, as NAME or NAME@NODE, or "none" (default: the project that runs this file)',
  ),
  "no-build": boolFlag("Do not build images; use previously pushed images or pull them from a registry"),
  prune: boolFlag("Remove services, networks, secrets and configs that are no longer referenced"),
  "resolve-image": stringFlag(
    'Query the registry to resolve image digests ("always", "changed", "never") (default "always")',
  ),
  "with-registry-auth": boolFlag("Send registry credentials to the nodes that pull the images"),
};

export const deploy = command({
  usage: "stack deploy [OPTIONS] [STACK]",
  summary: "Deploy a new stack or update an existing stack",
  about:
    "Submit a Compose file as a new stack revision. The managers validate the whole revision, and apply it in depends_on order, even if this command is interrupted. " +
    "Unlike 'docker stack deploy', this command waits until all services are running and stable, and exits with code 1 if the revision fails or a newer deploy supersedes it. " +
    "By default, it reads compose.yaml (or compose.yml, docker-compose.yaml, docker-compose.yml) and its .override file from " +
    "the current directory. STACK defaults to the file's top-level name. Environment variables come from the shell and from the .env file next to the Compose " +
    "file. If the file is unchanged, nothing is restarted except failed jobs. If the content of a secret or config has changed, the services that " +
    "use it are updated. Files and small read-only directories that are mounted with a relative path are uploaded as configs. Services with a build section are built with your local Docker Engine, pushed into the cluster and deployed by digest. " +
    "If Docker Compose runs the same file on a node, the first deploy takes over that project with its data, after a confirmation.",
  examples: [
    ["skein stack deploy -c compose.yml shop", "Deploy a stack and wait for it to converge"],
    [
      "skein stack deploy -c compose.yml -c production.yml --prune --timeout 5m shop",
      "Merge two files and remove services that are no longer defined",
    ],
  ],
  next: "run 'skein stack ps STACK' to list the tasks, or 'skein stack history STACK' to list the revisions",
  flags,
  arguments: { min: 0, max: 1 },
  run: (context, values, [input]) => {
    const attempt: DeployAttempt = { stack: input };
    const run = (): Promise<number> => runDeploy(context, values, input, attempt);
    return values["dry-run"] === true || values.preview !== undefined
      ? run()
      : reportFailedAttempt(context, attempt, run);
  },
});

async function runDeploy(
  context: Context,
  values: FlagValues<typeof flags>,
  input: string | undefined,
  attempt: DeployAttempt,
): Promise<number> {
  if (input !== undefined) checkName(input);
  if (!["always", "changed", "never"].includes(values["resolve-image"] ?? "always")) {
    throw new CliError(`invalid option ${values["resolve-image"]} for flag --resolve-image`);
  }
  const preview = toPreviewOptions(values);
  // Errors in the files come before errors of the daemon, which the requests below report again.
  let search: Promise<AdoptedProject | undefined> | undefined;
  const files = await loadFiles(context, values, {
    stack: input,
    preview: values.preview,
    onRead: (texts, variables) => {
      attempt.stack ??= findStackName(texts, variables);
    },
    isFromCompose: (loaded) => {
      const name = input ?? loaded.compose.name;
      search =
        name === undefined ? undefined : findComposeProject(context.api, loaded, name, values["compose-project"]);
      return Promise.resolve(search).then(Boolean, () => false);
    },
  });
  const stack = input === undefined || preview !== undefined ? getStackName(files.compose) : input;
  attempt.stack = stack;
  if (preview !== undefined && values["compose-project"] !== undefined)
    throw new CliError("--compose-project cannot be combined with --preview, because a preview has its own data");
  const [found] = await Promise.allSettled([search]);
  if (found.status === "rejected" && listLocalMounts(files.compose).length > 0) {
    await requireManager(context.api, stack);
    throw found.reason;
  }
  const adopted = found.status === "fulfilled" ? found.value : undefined;
  const loaded = await resolveLocalMounts(context, files, stack, adopted);
  const { compose, disabled, warnings } = loaded;
  for (const note of loaded.notes) context.terminal.warn(`note: ${note}\n`);
  for (const warning of warnings) context.terminal.warn(`warning: ${warning}\n`);
  const plan = checkStack(loaded, stack, createDataReader(context.directory));
  if (Object.keys(compose.services ?? {}).length === 0 && disabled.length > 0) {
    throw new CliError(`no services to deploy: use --profile to enable the profiles of ${disabled.join(", ")}`);
  }
  enforceStrict(values, warnings.length);
  await requireManager(context.api, stack);
  const caller = await findCaller(context.api);
  if (caller === undefined)
    throw new CliError(
      `the daemon at ${context.api.endpoint} is Docker Swarm, not Skein: use "docker stack deploy", or select a Skein manager with --host or --context`,
    );
  if (values["dry-run"] === true && caller.Role === "view")
    throw new CliError(
      "--dry-run requires the deploy role, because the view role cannot read some of the values that a dry run compares",
    );
  if (found.status === "rejected") throw found.reason;
  const previews = preview && (await import("./preview-deploy.ts"));
  if (preview && values["dry-run"] !== true) await previews?.reservePreview(context, stack, preview);
  const builds = await buildImages(context, loaded, {
    stack,
    isDryRun: values["dry-run"] === true,
    skipsBuild: values["no-build"] === true,
    strict: values.strict,
  });
  const getRegistryAuth = (image: string): Promise<string> => getRegistryAuthHeader(image, context.environment);
  const request = {
    stack,
    compose,
    disabled,
    writtenName: loaded.writtenName,
    variables: listVariableUses(Object.keys(compose.services ?? {}), loaded.diagnostics),
    plan,
    options: values,
    ...(preview && { preview }),
    ...(adopted?.isNew === true && { takeover: adopted.project }),
    builtImages: builds,
    onAccepted: (revision: number | undefined) => {
      attempt.revision = revision;
    },
    ...(values["with-registry-auth"] && { getRegistryAuth }),
  };
  return values["dry-run"] === true
    ? printPreview(context, request)
    : (previews?.deployPreview ?? deployStack)(context, request);
}

function checkName(stack: string): void {
  if (/^['"\s]*$/.test(stack)) throw new CliError(`invalid stack name: "${stack}"`);
}

/**
 * Returns the stack name from the file. Unlike docker compose, this never falls back to the directory name. With that
 * fallback, the same project would deploy to a different stack when checked out in another directory.
 */
function getStackName({ name }: Compose): string {
  if (name === undefined) {
    throw new CliError(
      'a stack name is required: run "skein stack deploy NAME", or add a top-level name: NAME to the Compose file',
    );
  }
  checkName(name);
  return name;
}

async function resolveLocalMounts(
  { api }: Context,
  files: LoadResult,
  stack: string,
  adopted: AdoptedProject | undefined,
): Promise<LoadResult> {
  const mounts = listLocalMounts(files.compose);
  if (mounts.length === 0 && adopted === undefined) return files;
  await requireManager(api, stack);
  const [nodePaths, project] = [await findNodePaths(api, mounts), openProjectFiles(files.directory)];
  const loaded = adopted
    ? withProjectData(files, { stack, project: adopted.project, files: project, nodePaths })
    : files;
  const state = { ...(await readMountState(api, stack)), nodePaths };
  return convertLocalMounts(loaded, { stack, state, project });
}

async function requireManager(api: Api, stack: string): Promise<void> {
  const { Swarm: swarm } = await api.get<Info>("/info");
  // The error in /info may be temporary, for example during an election. Send a request to the managers, which either
  // succeeds or fails with the actual cause.
  if ((swarm.Error ?? "") !== "") await listStackServices(api, stack);
  else if (!swarm.ControlAvailable) {
    throw new CliError(
      swarm.LocalNodeState === "inactive"
        ? 'this node is not a swarm manager. Use "skein swarm init" or "skein swarm join" to connect this node to swarm and try again'
        : 'this node is not a swarm manager: run this command on a manager, or promote this node with "skein node promote"',
    );
  }
}

/** Loads the build code only for files that need it, because it slows startup. */
async function buildImages(context: Context, loaded: LoadResult, options: BuildOptions): Promise<BuiltImages> {
  if (Object.values(loaded.compose.services ?? {}).every(({ build }) => build === undefined)) return new Map();
  return (await import("../build/build-stack.ts")).buildStack(context, loaded, options);
}

async function printPreview(context: Context, request: StackRequest): Promise<number> {
  const { previewStack } = await import("../../client/stack/preview.ts");
  const { formatChange } = await import("../../client/stack/changes.ts");
  const { changes, needsConfirmation } = await previewStack(context, request);
  if (needsConfirmation)
    context.terminal.warn("note: the deploy needs a confirmation or --yes, because it causes a loss\n");
  for (const change of changes) context.terminal.printLine(formatChange(change));
  return 0;
}
