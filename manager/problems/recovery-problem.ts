import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import type { View } from "../../model/cluster/view.ts";
import { getHostname } from "../../model/node/description.ts";
import { getOldCopy, isPermanentOldCopy } from "../../model/volume/copy-state.ts";

export function findRecoveryProblems(view: View, now: Instant): readonly Problem[] {
  return [...findUnconfirmedRestore(view), ...findReturnedManagers(view, now)];
}

/**
 * Warns until a restore is confirmed. Otherwise nightly jobs, such as database backups, would stay stopped without
 * anyone noticing, and a previous manager could continue as a second cluster.
 */
function findUnconfirmedRestore(view: View): readonly Problem[] {
  const { schedulesSuspendedAt, restoredAt } = view.cluster() ?? {};
  const since = schedulesSuspendedAt ?? restoredAt;
  if (since === undefined) return [];
  const about = { kind: "swarm", id: "", name: "restore" } as const;
  const title =
    schedulesSuspendedAt === undefined
      ? "The restore is not confirmed, so a previous manager would continue as a second cluster"
      : "Scheduled jobs, backups and certificate orders are suspended";
  const cause =
    "the cluster was restored from a backup; in a drill, do not run this command, because it stops the original managers";
  return [{ id: "restore", level: "warning", about, title, cause, since, command: "skein swarm resume" }];
}

/** A user may want to keep the old copies, so the alert must also end without a removal. */
const oldCopyAlertMs = 30 * 24 * 3_600_000;

function findReturnedManagers(view: View, now: Instant): readonly Problem[] {
  return (view.cluster()?.replacedManagers ?? []).flatMap(({ nodeId, at, rejoinedAt = now }): readonly Problem[] => {
    const node = view.node(nodeId);
    if (node?.status.state !== "ready" || now - at >= oldCopyAlertMs) return [];
    const names = [...view.volumes()]
      .filter((copy) => copy.nodeId === nodeId && isPermanentOldCopy(copy))
      // A later failover has its own alert.
      .filter((copy) => (getOldCopy(copy)?.since ?? 0) <= rejoinedAt)
      .map(({ name }) => name);
    if (names.length === 0) return [];
    const name = getHostname(node);
    return [
      {
        id: `replaced-manager/${nodeId}`,
        level: "warning",
        about: { kind: "node", id: nodeId, name },
        title: `The replaced manager ${name} has rejoined, and keeps its data as old copies`,
        cause: `no task uses its copy of volume ${names.join(", ")}, which may have writes that the recovered cluster lacks: if they are not needed, run "skein volume rm ${names.join(" ")} --node ${name}"`,
        since: at,
        command: "skein volume ls",
      },
    ];
  });
}
