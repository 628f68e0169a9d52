import { SkeinError } from "../../../base/error.ts";
import type { Service } from "../../../model/api/responses.ts";
import { type DeployOrder, orderDeploy } from "../../../model/stack/order.ts";
import { requireUnusedForAuth } from "../../../model/stack/pruned-auth.ts";
import type { Api } from "../../api/api.ts";
import { CliError } from "../../error.ts";
import { type Deployment, listDependencyNames } from "../../stack/request.ts";

/** Computes the steps that a newer leader would run. */
export async function planOrder(api: Api, deployment: Deployment): Promise<DeployOrder> {
  const { stack, services, existing } = deployment;
  const pruned = deployment.pruned.map(({ Spec }) => Spec.Name);
  const current = (pruned.length === 0 ? [] : await api.get<readonly Service[]>("/services")).map(({ Spec }) => Spec);
  try {
    requireUnusedForAuth({ stack, specs: services.map(({ spec }) => spec), pruned }, current);
    return orderDeploy({
      stack,
      services: services.map(({ key, spec }) => ({ spec, dependsOn: listDependencyNames(deployment, key) })),
      existing: existing.map(({ Spec }) => Spec),
      pruned,
    });
  } catch (error) {
    throw error instanceof SkeinError ? new CliError(error.message) : error;
  }
}
