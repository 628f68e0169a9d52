import type { Loss } from "../../../model/cluster/loss.ts";
import { getRepository } from "../../../model/service/registry-auth.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { listSwitchedData } from "./data.ts";
import type { Transition } from "./transition.ts";

/**
 * Lists the data of services that were renamed together with their volumes. Without `--prune`, such a service keeps
 * running, but its clients switch to the new service, which is empty. `unlisted` names the services that the file lacks.
 */
export function listReplacedData(transition: Transition, unlisted: readonly string[]): readonly Loss[] {
  const getImage = ({ spec }: ConfiguredService): string => getRepository(spec.TaskTemplate.ContainerSpec.Image);
  const names = new Set(unlisted);
  const left = Map.groupBy(
    transition.services.flatMap(({ name, before }) => (names.has(name) && before !== undefined ? [before] : [])),
    getImage,
  );
  const created = Map.groupBy(
    transition.changed.filter(({ before }) => before === undefined),
    ({ after }) => after && getImage(after),
  );
  return [...left].flatMap(([image, services]) => listSwitchedData(transition, services, created.get(image) ?? []));
}
