import type { View } from "../../../model/cluster/view.ts";
import { isHeld } from "../../../model/release/hold.ts";
import { type Deploy, findStackService, getSpec, hasSucceeded, listRecordedServices } from "./history.ts";
import { isOnSpec } from "./recorded-spec.ts";
import { listRunningSpecs } from "./service-status.ts";

/**
 * Maps revision numbers to the services that have their specs. A service belongs to the last success, unless a later
 * revision has given it another spec. A held update does not count, because the previous tasks still serve,
 * and neither does a later revision's spec with which no task runs.
 */
export function listRunningServices(view: View, deploys: readonly Deploy[]): ReadonlyMap<number, readonly string[]> {
  const recent = deploys.slice(Math.max(0, deploys.findLastIndex(hasSucceeded)));
  const versions = [...recent.slice(0, 1), ...recent.slice(1).reverse()].flatMap((deploy) =>
    listRecordedServices(deploy.plan).map((entry) => ({ deploy, entry })),
  );
  const running = [...Map.groupBy(versions, ({ entry }) => entry.name)].flatMap(([name, candidates]) => {
    const service = findStackService(view, candidates[0]?.deploy.stack ?? "", name);
    if (service === undefined) return [];
    const spec = isHeld(service) ? service.previousSpec : service.spec;
    const match = spec && candidates.find(({ entry }) => isOnSpec(view, spec, getSpec(view, entry)));
    if (match && !hasSucceeded(match.deploy) && listRunningSpecs(view, service).length === 0) return [];
    // A manual change leaves a service on its revision, unless the service runs other code.
    const image = spec?.TaskTemplate.ContainerSpec.Image;
    return (
      match ??
      candidates.filter(
        ({ deploy, entry }) => hasSucceeded(deploy) && getSpec(view, entry).TaskTemplate.ContainerSpec.Image === image,
      )
    );
  });
  const byNumber = Map.groupBy(running, ({ deploy }) => deploy.revision.number);
  return new Map([...byNumber].map(([number, group]) => [number, group.map(({ entry }) => entry.name)]));
}
