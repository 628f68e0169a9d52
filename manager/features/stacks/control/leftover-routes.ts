import { parseStoredRoutes } from "../../../../model/http/route.ts";
import type { ConfiguredService } from "../../../../model/service/service.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";

/** After a rename without --prune, the old service still has its routes, so the new version may get no requests. */
export function describeLeftoverRoutes(
  specs: readonly ServiceSpec[],
  leftovers: readonly ConfiguredService[],
): readonly string[] {
  return leftovers.flatMap(({ spec: old }) =>
    listUrls(old).flatMap((url) => {
      const successor = specs.find((spec) => listUrls(spec).includes(url));
      if (successor === undefined) return [];
      return `service ${old.Name} is not in the file, but can still get the requests for ${url} instead of ${successor.Name}: deploy with --prune`;
    }),
  );
}

function listUrls({ Labels }: ServiceSpec): readonly string[] {
  return parseStoredRoutes(Labels).flatMap(({ hosts, path }) => hosts.map((host) => `${host}${path}`));
}
