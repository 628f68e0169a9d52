import type { Network } from "../../model/api/responses.ts";
import { type Api, ignoreNotFound } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { type NetworkRequest, namespaceLabel, type StackPlan } from "../compose/convert/stack-plan.ts";
import { CliError } from "../error.ts";
import { escapeLine } from "../text/escape.ts";

export async function checkExternalNetworks(api: Api, plan: StackPlan, isTakeover: boolean): Promise<void> {
  for (const name of plan.externalNetworks.filter((name) => !["bridge", "host", "none", "default"].includes(name))) {
    // After a takeover, Compose's network has the same name as the stack's network.
    const network = (await findNetwork(api, name, "swarm")) ?? (await findNetwork(api, name));
    const subject = `${plan.networkLocations?.[name] ?? ""} network "${name}"`.trimStart();
    // The project's node has the network, and other projects, such as a proxy, reach the containers through it.
    if (isTakeover && network?.Scope !== "swarm") {
      throw new CliError(
        `${subject} is declared as external, but tasks cannot join a network of a single Docker Engine. If another Compose project defines ${name}, take over that project first. ` +
          `Otherwise, run "skein network create ${name}-overlay", set "name: ${name}-overlay" for this network in every project that uses it, and take over each of these projects. Do not run "docker compose up" with the edited files`,
      );
    }
    if (network === undefined) {
      throw new CliError(
        `${subject} is declared as external, but could not be found. You need to create a swarm-scoped network before the stack is deployed: run "skein network create --driver overlay ${name}", or remove "external"`,
      );
    }
    if (network.Scope !== "swarm") {
      throw new CliError(
        `${subject} is declared as external, but it is not in the right scope: "${network.Scope}" instead of "swarm"`,
      );
    }
  }
}

/** The managers report a taken name with Docker's message. This adds the owner, if the caller may see it, and the fix. */
export async function rejectTakenNetwork(api: Api, name: string): Promise<never> {
  const owner = (await findNetwork(api, name, "swarm"))?.Labels?.[namespaceLabel];
  throw new CliError(
    `network with name ${name} already exists${owner === undefined ? "" : ` in stack ${escapeLine(owner)}`}: set its "name" from a variable to give each stack its own network, or set "external: true" to share it`,
  );
}

export function findNetwork(api: Api, name: string, scope?: "swarm"): Promise<Network | undefined> {
  return ignoreNotFound(api.get<Network>(`/networks/${encodeURIComponent(name)}`, { scope }));
}

/** Fetches the networks that the specs reference, skipping any that were removed or are hidden from the caller. */
export async function fetchReferencedNetworks(api: Api, specs: readonly ServiceSpec[]): Promise<readonly Network[]> {
  const attachments = specs.flatMap(({ TaskTemplate, Networks }) => TaskTemplate.Networks ?? Networks ?? []);
  const targets = [...new Set(attachments.map(({ Target }) => Target))];
  const found = await Promise.all(targets.map((target) => findNetwork(api, target, "swarm")));
  return found.filter((network) => network !== undefined);
}

/** Returns the stack's own networks by name. */
async function fetchStackNetworks(api: Api, stack: string): Promise<ReadonlyMap<string, Network>> {
  const filters = encodeFilters([], { label: [`${namespaceLabel}=${stack}`] });
  return new Map((await api.get<readonly Network[]>("/networks", { filters })).map((item) => [item.Name, item]));
}

export async function rejectNetworkChanges(
  api: Api,
  stack: string,
  requested: readonly NetworkRequest[],
): Promise<void> {
  const existing = await fetchStackNetworks(api, stack);
  const errors = requested.flatMap((network) => {
    const found = existing.get(network.Name);
    const keys = found === undefined ? "" : findDifferingKeys(found, network).join(", ");
    if (keys === "") return [];
    return `network ${network.Name} differs from the file in ${keys}, but networks cannot be updated: give it another "name" to move the services to a new network, or undo the edit`;
  });
  if (errors.length > 0) throw new CliError(errors.join("\n"));
}

/** Returns the compose keys whose values differ from the existing network. */
function findDifferingKeys(found: Network, requested: NetworkRequest): readonly string[] {
  const isDifferentByKey = {
    driver: found.Driver !== requested.Driver,
    enable_ipv6: requested.EnableIPv6 === true && !found.EnableIPv6,
    internal: found.Internal !== requested.Internal,
    attachable: found.Attachable !== requested.Attachable,
    ipam: (requested.IPAM?.Config ?? []).some(
      ({ Subnet }) => !found.IPAM.Config.some((pool) => pool.Subnet === Subnet),
    ),
  };
  const normalizeOption = (value: string | undefined): string => (value === "" ? "true" : (value ?? "false"));
  const options = Object.entries(requested.Options ?? {}).filter(
    ([key, value]) => normalizeOption(found.Options?.[key]) !== normalizeOption(value),
  );
  return [
    ...Object.entries(isDifferentByKey).flatMap(([key, isDifferent]) => (isDifferent ? [key] : [])),
    ...options.map(([key]) => `driver_opts.${key}`),
  ];
}
