import type { Handler, ScenarioCluster } from "../cluster.ts";
import { describeEntry, roleNames } from "../describe.ts";
import type { Member } from "../member.ts";

/** Commands that only show the state of members. */
export const showCommands: Readonly<Record<string, Handler>> = {
  "raft-log": (cluster, args) => showLog(cluster, cluster.member(args.number(0))),
  "raft-state": (cluster) => cluster.output.print(...cluster.members.map(describeState)),
  status: (cluster, args) => cluster.output.print(...describeProgress(cluster.member(args.number(0)))),
};

/** Prints the log that the member has saved to disk. */
export function showLog(cluster: ScenarioCluster, { storage }: Member): void {
  const { firstIndex, lastIndex, entries } = storage;
  if (entries.length > 0) cluster.output.print(...entries.map(describeEntry));
  else cluster.output.print(`log is empty: first index=${firstIndex}, last index=${lastIndex}`);
}

function describeState({ id, core }: Member): string {
  const { voters, outgoing } = core.config;
  const voter = voters.includes(id) || outgoing.includes(id) ? "(Voter)" : "(Non-Voter)";
  return `${id}: ${roleNames[core.soft.role]} ${voter} Term:${core.hard.term} Lead:${core.soft.leader}`;
}

/** Formats the leader's replication progress for each member. Followers do not track progress. */
function describeProgress({ core }: Member): readonly string[] {
  if (core.soft.role !== "leader") return [];
  const names = { probe: "StateProbe", replicate: "StateReplicate", snapshot: "StateSnapshot" } as const;
  return [...core.progress].map(([id, progress]) => {
    const parts = [`${id}: ${names[progress.state]} match=${progress.match} next=${progress.next}`];
    if (progress.learner) parts.push("learner");
    if (progress.paused) parts.push("paused");
    if (progress.pendingSnapshot > 0) parts.push(`pendingSnap=${progress.pendingSnapshot}`);
    if (!progress.recentActive) parts.push("inactive");
    const { count, full } = progress.inflights;
    if (count > 0) parts.push(`inflight=${count}${full ? "[full]" : ""}`);
    return parts.join(" ");
  });
}
