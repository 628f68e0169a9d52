import { mountedFilesLabel } from "../../../model/labels/stack.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { Service } from "../schema/compose-file.ts";

/**
 * Makes a deploy replace the tasks if the files that they mount from the node have changed. A container would otherwise
 * keep a file that `git pull` has replaced. The service label records the digest without a restart, so that an upgrade
 * restarts nothing. The container label follows only when the digest changes. Without a digest, both labels stay.
 */
export function withMountedFilesDigest(
  service: Service,
  digest: string | undefined,
  deployed: ServiceSpec | undefined,
): Service {
  const recorded = deployed?.Labels[mountedFilesLabel];
  const current = digest ?? recorded;
  if (current === undefined) return service;
  const isChanged = recorded !== undefined && recorded !== current;
  const started = isChanged ? current : deployed?.TaskTemplate.ContainerSpec.Labels?.[mountedFilesLabel];
  return {
    ...service,
    deploy: { ...service.deploy, labels: { ...service.deploy?.labels, [mountedFilesLabel]: current } },
    ...(started !== undefined && { labels: { ...service.labels, [mountedFilesLabel]: started } }),
  };
}
