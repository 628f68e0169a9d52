import type { Network } from "../../model/answer.ts";
import { type Api, ApiFailure } from "../api/client.ts";
import type { ServiceSpec } from "../api/service-spec.ts";
import { CliFailure } from "../failure.ts";

export async function checkExternal(api: Api, names: readonly string[]): Promise<void> {
  for (const name of names.filter((name) => !["bridge", "host", "none", "default"].includes(name))) {
    const network = await findNetwork(api, name);
    if (network === undefined) {
      throw new CliFailure(
        `network "${name}" is declared as external, but could not be found. You need to create a swarm-scoped network before the stack is deployed`,
      );
    }
    if (network.Scope !== "swarm") {
      throw new CliFailure(
        `network "${name}" is declared as external, but it is not in the right scope: "${network.Scope}" instead of "swarm"`,
      );
    }
  }
}

export async function findNetwork(api: Api, name: string, scope?: "swarm"): Promise<Network | undefined> {
  try {
    return await api.get<Network>(`/networks/${encodeURIComponent(name)}`, { scope });
  } catch (error) {
    if (error instanceof ApiFailure && error.status === 404) return undefined;
    throw error;
  }
}

/** The networks that the specs name, as far as they still exist and the caller may see them. */
export async function networksOf(api: Api, specs: readonly ServiceSpec[]): Promise<readonly Network[]> {
  const attachments = specs.flatMap(({ TaskTemplate, Networks }) => TaskTemplate.Networks ?? Networks ?? []);
  const targets = [...new Set(attachments.map(({ Target }) => Target))];
  const found = await Promise.all(targets.map((target) => findNetwork(api, target, "swarm")));
  return found.filter((network) => network !== undefined);
}
