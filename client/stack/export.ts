import type { Service } from "../../model/api/responses.ts";
import type { StackRevisionSpecs } from "../../model/stack/api.ts";
import { type Api, ignoreNotFound } from "../api/api.ts";
import { getDependencyKeys } from "../compose/convert/recorded-labels.ts";
import { exportCompose } from "../compose/export/stack.ts";
import { CliError } from "../error.ts";
import { fetchReferencedNetworks } from "./networks.ts";
import { getStackPath, listRevisions } from "./revisions.ts";
import { listStackServices } from "./services.ts";

/** Exports a stored revision as a compose file, with its start order and its image digests. */
export async function exportRevision(api: Api, stack: string, number: number): Promise<string> {
  const { Services, Networks } = await fetchSpecs(api, stack, number);
  return exportCompose(
    Services.map(({ Spec }) => Spec),
    Networks,
    listDependencies(Services),
  );
}

/** Exports the revision that runs, together with the changes that other commands have made since. */
export async function exportRunningStack(api: Api, stack: string): Promise<string> {
  const specs = (await listStackServices(api, stack)).map(getServingSpec);
  if (specs.length === 0) throw new CliError(`nothing found in stack: ${stack}`);
  // Docker Swarm has no stored specs.
  const latest = (await ignoreNotFound(listRevisions(api, stack)))?.at(-1);
  const stored = latest && (await ignoreNotFound(fetchSpecs(api, stack, latest.Number)));
  const storedByName = new Map(stored?.Services.map((service) => [service.Spec.Name, service]));
  const services = specs.map((Spec) => {
    const recorded = storedByName.get(Spec.Name);
    const keys = getDependencyKeys(Spec.Labels);
    // The label also lists indirect dependencies, and an older job may lack it.
    const isCurrent = recorded !== undefined && getDependencyKeys(recorded.Spec.Labels).join() === keys.join();
    return {
      Spec,
      DependsOn: isCurrent ? recorded.DependsOn : keys.map((key) => `${stack}_${key}`),
    };
  });
  return exportCompose(specs, await fetchReferencedNetworks(api, specs), listDependencies(services));
}

/** While a release command or canary tasks delay an update, the replicas still have the previous spec. */
function getServingSpec({ Spec, PreviousSpec = Spec, UpdateStatus }: Service): Service["Spec"] {
  return UpdateStatus?.Phase === undefined ? Spec : PreviousSpec;
}

function fetchSpecs(api: Api, stack: string, number: number): Promise<StackRevisionSpecs> {
  return api.get(`${getStackPath(stack)}/revisions/${number}/specs`);
}

/** A compose file cannot depend on a service that it does not define. */
function listDependencies(services: StackRevisionSpecs["Services"]): ReadonlyMap<string, readonly string[]> {
  const names = new Set(services.map(({ Spec }) => Spec.Name));
  return new Map(services.map(({ Spec, DependsOn }) => [Spec.Name, DependsOn.filter((name) => names.has(name))]));
}
