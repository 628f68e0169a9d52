import type { Service } from "../../../model/api/responses.ts";
import { type Api, ApiError } from "../../api/api.ts";
import type { ClientContext } from "../../context.ts";
import { CliError } from "../../error.ts";
import { listStackObjects, removeIfExists, type StackObject } from "../../stack/remove.ts";
import type { StackRequest } from "../../stack/request.ts";
import { versionLabel } from "../../stack/secret-config.ts";
import { indentContinuationLines } from "../../text/escape.ts";
import { listLabelReferences } from "../convert/route-references.ts";
import { getObjectName } from "../convert/stack-plan.ts";

/**
 * Returns the stack's unused networks, secrets and configs. An object is unused if neither the compose file nor any
 * service refers to it. An object that the file declares as external is considered used, even if the stack created it.
 * `isUser` selects the services whose references are checked.
 */
export async function findUnusedObjects(
  api: Api,
  { stack, compose, plan }: StackRequest,
  isUser: (service: Service) => boolean = () => true,
): Promise<readonly StackObject[]> {
  const externalNetworks = Object.entries(compose.networks ?? {}).filter(([, network]) => network?.external);
  const getNames = (objects: readonly [string, Parameters<typeof getObjectName>[2] | null][]): readonly string[] =>
    objects.map(([key, object]) => getObjectName(stack, key, object ?? undefined));
  const neededNamesByKind = {
    network: new Set([...plan.networks.map(({ Name }) => Name), ...getNames(externalNetworks)]),
    secret: new Set(getNames(Object.entries(compose.secrets ?? {}))),
    config: new Set(getNames(Object.entries(compose.configs ?? {}))),
  };
  const candidates = (await listStackObjects(api, stack)).filter(
    ({ kind, name, labels }) =>
      kind !== "service" &&
      !neededNamesByKind[kind].has(name) &&
      !neededNamesByKind[kind].has(labels[versionLabel] ?? name),
  );
  if (candidates.length === 0) return [];
  const users = (await api.get<readonly Service[]>("/services")).filter(isUser);
  const specs = users.flatMap(getActiveSpecs);
  const usedIds = new Set(specs.flatMap(getReferencedIds));
  const routeReferences = specs.flatMap(({ Labels }) => listLabelReferences(Labels));
  return candidates.filter(
    ({ id, kind, name }) =>
      !usedIds.has(id) && !routeReferences.some((other) => other.kind === kind && other.name === name),
  );
}

/**
 * Returns the specs that the service's tasks may still use. The previous spec is included in two cases:
 * - An unfinished update could still roll back automatically, which can happen with `--detach`.
 * - The update is still running its release command or canary tasks.
 */
function getActiveSpecs({ Spec, PreviousSpec, UpdateStatus }: Service): readonly Service["Spec"][] {
  const mayRollBack = UpdateStatus?.State === "updating" && Spec.UpdateConfig?.FailureAction === "rollback";
  return (mayRollBack || UpdateStatus?.Phase !== undefined) && PreviousSpec !== undefined
    ? [Spec, PreviousSpec]
    : [Spec];
}

function getReferencedIds({ TaskTemplate, Networks }: Service["Spec"]): readonly string[] {
  const { Secrets, Configs } = TaskTemplate.ContainerSpec;
  return [
    ...(TaskTemplate.Networks ?? Networks ?? []).map(({ Target }) => Target),
    ...(Secrets ?? []).map(({ SecretID }) => SecretID),
    ...(Configs ?? []).map(({ ConfigID }) => ConfigID),
  ];
}

/**
 * Removes the stack's unused networks, secrets and configs. If a task or container still uses an object, the object is
 * kept and a warning is printed.
 */
export async function pruneObjects({ api, terminal }: ClientContext, request: StackRequest): Promise<void> {
  for (const { kind, id, name } of await findUnusedObjects(api, request)) {
    try {
      await removeIfExists(api, `/${kind}s/${id}`);
      terminal.printLine(`Removing ${kind} ${name}`);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const failure = `failed to remove ${kind} ${name}: ${indentContinuationLines(error.reason)}`;
      if (!error.reason.includes("is in use")) throw new CliError(failure);
      terminal.warn(`warning: ${failure}. Deploy with --prune again when the ${kind} is no longer in use\n`);
    }
  }
}
