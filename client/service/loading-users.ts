import type { Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import type { Rollout } from "./rollout.ts";

/**
 * Returns the IDs of the services whose basic authentication secret a proxy is still loading. Sends no request if no
 * service uses basic authentication.
 */
export async function listServicesLoadingUsers(
  api: Api,
  services: readonly Service[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const service = services
    .filter(({ Spec }) => Object.keys(Spec.Labels ?? {}).some((label) => /^skein\.http\.(.+\.)?auth$/.test(label)))
    .map(({ ID }) => ID);
  if (service.length === 0) return [];
  const filters = encodeFilters([], { service });
  const routes = await api.poll("/skein/v1/routes", { filters }, signal);
  return routes.filter(({ IsLoadingUsers }) => IsLoadingUsers === true).map(({ ServiceID }) => ServiceID);
}

/** A service has not converged until its users can log in. */
export function withLoadingUsers(rollout: Rollout): Rollout {
  if (rollout.Outcome !== "converged") return rollout;
  const Text = "waiting for the proxies to load the basic authentication secret";
  return { ...rollout, Outcome: "starting", Note: { Kind: "proxies", Text } };
}
