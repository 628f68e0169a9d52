import { sum } from "../../../../base/collections.ts";
import { mapPausably, type Pausable } from "../../../../base/pausable.ts";
import { getRoutes } from "../../../store/routes.ts";
import type { Transition } from "./transition.ts";

/** Each update of a proxy processes all URLs of the cluster. Below this number, that delay has caused no failed request. */
const noteThreshold = 100_000;

/** Returns a note if the stack has so many URLs that it slows down the deploys of all stacks. */
export function* listUrlCountNotes({ stack, services }: Transition): Pausable<readonly string[]> {
  const counts = yield* mapPausably(services, ({ after }) => sum(getRoutes(after).map(({ hosts }) => hosts.length)));
  const count = sum(counts);
  if (count <= noteThreshold) return [];
  return [
    `stack ${stack} has ${count} route URLs (combinations of a host and a path), which slow down every update of the HTTP proxies. In any stack, a service with one replica can then be unavailable during its update: replace the host names with a wildcard such as *.example.com`,
  ];
}
