import type { Service } from "../../model/api/responses.ts";
import { type Api, ApiFailure } from "../api/client.ts";
import type { Context } from "../command.ts";
import { objectName } from "../compose/plan.ts";
import { CliFailure } from "../failure.ts";
import { quoted } from "../text/visible.ts";
import type { Request } from "./put-stack.ts";
import { objectsOf, removeIfThere, type StackObject } from "./remove.ts";
import { versionLabel } from "./store-file.ts";

/**
 * The stack's networks, secrets and configs that neither the compose file nor a service needs. An object that the file declares as
 * external is needed, even if the stack created it. `isUser` selects the services whose references count.
 */
export async function findUnusedObjects(
  api: Api,
  { stack, compose, plan }: Request,
  isUser: (service: Service) => boolean = () => true,
): Promise<readonly StackObject[]> {
  const externalNetworks = Object.entries(compose.networks ?? {}).filter(([, network]) => network?.external);
  const namesOf = (objects: readonly [string, Parameters<typeof objectName>[2] | null][]): readonly string[] =>
    objects.map(([key, object]) => objectName(stack, key, object ?? undefined));
  const needed = {
    network: new Set([...plan.networks.map(({ Name }) => Name), ...namesOf(externalNetworks)]),
    secret: new Set(namesOf(Object.entries(compose.secrets ?? {}))),
    config: new Set(namesOf(Object.entries(compose.configs ?? {}))),
  };
  const candidates = (await objectsOf(api, stack)).filter(
    ({ kind, name, labels }) =>
      kind !== "service" && !needed[kind].has(name) && !needed[kind].has(labels[versionLabel] ?? name),
  );
  if (candidates.length === 0) return [];
  const users = (await api.get<readonly Service[]>("/services")).filter(isUser);
  const used = new Set(users.flatMap(specsInUse).flatMap(referencedIds));
  return candidates.filter(({ id }) => !used.has(id));
}

/** With `--detach`, an update may still fail and roll back to the previous spec. */
function specsInUse({ Spec, PreviousSpec, UpdateStatus }: Service): readonly Service["Spec"][] {
  const mayRollBack = UpdateStatus?.State === "updating" && Spec.UpdateConfig?.FailureAction === "rollback";
  return mayRollBack && PreviousSpec !== undefined ? [Spec, PreviousSpec] : [Spec];
}

function referencedIds({ TaskTemplate, Networks }: Service["Spec"]): readonly string[] {
  const { Secrets, Configs } = TaskTemplate.ContainerSpec;
  return [
    ...(TaskTemplate.Networks ?? Networks ?? []).map(({ Target }) => Target),
    ...(Secrets ?? []).map(({ SecretID }) => SecretID),
    ...(Configs ?? []).map(({ ConfigID }) => ConfigID),
  ];
}

/** Removes the stack's unused networks, secrets and configs. An object that a task or container still uses stays, with a warning. */
export async function pruneObjects({ api, terminal }: Context, request: Request): Promise<void> {
  for (const { kind, id, name } of await findUnusedObjects(api, request)) {
    try {
      await removeIfThere(api, `/${kind}s/${id}`);
      terminal.printLine(`Removing ${kind} ${name}`);
    } catch (error) {
      if (!(error instanceof ApiFailure)) throw error;
      const failure = `failed to remove ${kind} ${name}: ${quoted(error.reason)}`;
      if (!error.reason.includes("is in use")) throw new CliFailure(failure);
      terminal.warn(`warning: ${failure}. Deploy with --prune again when the ${kind} is no longer in use\n`);
    }
  }
}
