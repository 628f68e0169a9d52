import { SkeinError } from "../../../base/error.ts";
import type { Service } from "../../../model/api/responses.ts";
import { type DeployOrder, orderDeploy } from "../../../model/stack/order.ts";
import type { Api } from "../../api/api.ts";
import { CliError } from "../../error.ts";
import { type Deployment, listDependencyNames } from "../../stack/request.ts";
import { listAuthServices, toRouteKeys } from "../convert/route-references.ts";

/** Computes the steps that a newer leader would run. */
export async function planOrder(api: Api, deployment: Deployment): Promise<DeployOrder> {
  const { stack, services, existing, pruned } = deployment;
  await requireUnusedForAuth(api, deployment, pruned);
  try {
    return orderDeploy({
      stack,
      services: services.map(({ key, spec }) => ({ spec, dependsOn: listDependencyNames(deployment, key) })),
      existing: existing.map(({ Spec }) => Spec),
      pruned: pruned.map(({ Spec }) => Spec.Name),
    });
  } catch (error) {
    throw error instanceof SkeinError ? new CliError(error.message) : error;
  }
}

/** Throws if a route would still name one of the services that the deploy is about to prune. */
async function requireUnusedForAuth(api: Api, request: Deployment, orphans: readonly Service[]): Promise<void> {
  const routedOrphans = orphans.filter(({ Spec }) => Object.keys(toRouteKeys(Spec.Labels)).length > 0);
  if (routedOrphans.length === 0) return;
  const deployed = request.services.map(({ spec }) => spec);
  const replacedNames = new Set([...deployed, ...orphans.map(({ Spec }) => Spec)].map(({ Name }) => Name));
  const others = (await api.get<readonly Service[]>("/services"))
    .map(({ Spec }) => Spec)
    .filter(({ Name }) => !replacedNames.has(Name));
  for (const { Name: name } of routedOrphans.map(({ Spec }) => Spec)) {
    // A name without the stack's prefix remains in the file if only the service was renamed.
    const namesInFile = [name, name.slice(request.stack.length + 1)];
    const users = [
      ...deployed.filter((spec) => listAuthServices(spec.Labels).some((target) => namesInFile.includes(target))),
      ...others.filter((spec) => listAuthServices(spec.Labels).includes(name)),
    ];
    if (users.length === 0) continue;
    throw new CliError(
      `failed to prune service ${name}: it is the forward-auth service of ${users.map(({ Name }) => Name).join(", ")}. ` +
        "Deploy without --prune, change forward-auth of those services, and then deploy with --prune",
    );
  }
}
