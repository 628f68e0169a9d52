import type { View } from "../../../model/cluster/view.ts";
import { type Deploy, findStackService, getSpec, hasSucceeded, listRecordedServices } from "./history.ts";
import { isOnSpec } from "./recorded-spec.ts";
import { listRunningSpecs } from "./service-status.ts";

/**
 * Maps revision numbers to the services whose tasks have their specs. A task belongs to the last success, unless a later
 * revision has given it another spec. During an update or a canary stage, a service therefore has two revisions.
 */
export function listRunningServices(view: View, deploys: readonly Deploy[]): ReadonlyMap<number, readonly string[]> {
  const recent = deploys.slice(Math.max(0, deploys.findLastIndex(hasSucceeded)));
  const versions = [...recent.slice(0, 1), ...recent.slice(1).reverse()].flatMap((deploy) =>
    listRecordedServices(deploy.plan).map((entry) => ({ deploy, entry })),
  );
  const running = [...Map.groupBy(versions, ({ entry }) => entry.name)].flatMap(([name, candidates]) => {
    const service = findStackService(view, candidates[0]?.deploy.stack ?? "", name);
    if (service === undefined) return [];
    const matches = [...new Set(listRunningSpecs(view, service))].flatMap((spec) => {
      if (spec === undefined) return [];
      // A manual change leaves a service on its revision, unless the service runs other code.
      const { Image } = spec.TaskTemplate.ContainerSpec;
      return (
        candidates.find(({ entry }) => isOnSpec(view, spec, getSpec(view, entry))) ??
        candidates.filter(
          ({ deploy, entry }) =>
            hasSucceeded(deploy) && getSpec(view, entry).TaskTemplate.ContainerSpec.Image === Image,
        )
      );
    });
    return [...new Set(matches)];
  });
  const byNumber = Map.groupBy(running, ({ deploy }) => deploy.revision.number);
  return new Map([...byNumber].map(([number, group]) => [number, group.map(({ entry }) => entry.name)]));
}
