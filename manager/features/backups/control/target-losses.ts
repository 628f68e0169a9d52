import {
  coversRetention,
  defaultRetention,
  formatRetention,
  parseRetention,
  type Retention,
} from "../../../../model/backup/retention.ts";
import { hasGoodBackup } from "../../../../model/backup/run.ts";
import type { ClusterStatePolicy } from "../../../../model/backup/target.ts";
import { type Loss, toLossName } from "../../../../model/cluster/loss.ts";
import type { Draft } from "../../../store/draft.ts";
import { findScheduledTarget } from "../covered-services.ts";

/** Lists the backups that an update of the target ends or shortens. The update must be the draft's only change. */
export function listTargetLosses(draft: Draft, id: string): readonly Loss[] {
  const toLoss = (name: string, Message: string): Loss => ({
    Kind: "backups",
    Name: toLossName("backups", name),
    Message,
  });
  const [before, after] = [draft.base, draft].map((view) => view.backupTarget(id)?.clusterState);
  const services = [...draft.services()]
    .filter((service) => hasGoodBackup(draft.backupSchedule(service.id)))
    .filter(
      (service) => findScheduledTarget(draft.base, service) === id && findScheduledTarget(draft, service) === undefined,
    )
    .map(({ spec: { Name } }) =>
      toLoss(
        Name,
        `service ${Name} loses its scheduled backups: to prevent that, make another target the default instead`,
      ),
    );
  const message = before && describeClusterStateLoss(id, before, after);
  return message === undefined ? services : [...services, toLoss(`${id}+cluster`, message)];
}

function describeClusterStateLoss(
  id: string,
  before: ClusterStatePolicy,
  after: ClusterStatePolicy | undefined,
): string | undefined {
  if (after === undefined)
    return `the cluster state loses its scheduled backups in target ${id}: to prevent that, keep --cluster-schedule`;
  const [from, to] = [getRetention(before), getRetention(after)];
  if (coversRetention(to, from)) return undefined;
  return `target ${id} keeps only ${formatRetention(to)} of the cluster state instead of ${formatRetention(from)}, so its next backup deletes older backups: to prevent that, keep --cluster-keep`;
}

function getRetention({ keep }: ClusterStatePolicy): Retention {
  return keep === undefined ? defaultRetention : parseRetention(keep, "ClusterKeep");
}
