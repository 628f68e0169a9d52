import type { Problem } from "../../../../model/api/live.ts";
import type { Tone } from "../components/common.tsx";
import { matchesSource } from "../components/volume/volumes.ts";
import { type Cluster, useCluster } from "./live.ts";

/** The IDs of services or nodes, a stack including its services, or a volume. */
export type ProblemSubject = string | readonly string[] | { readonly stack: string } | { readonly volume: string };

/**
 * Returns the problems that the managers report for an object or for the whole cluster, most severe first. Returns
 * undefined until they have arrived.
 */
export function useProblems(about?: ProblemSubject): readonly Problem[] | undefined {
  const cluster = useCluster();
  return cluster.isLoaded ? selectProblems(cluster, about) : undefined;
}

export function selectProblems(cluster: Cluster, subject?: ProblemSubject): readonly Problem[] {
  const { problems, tables } = cluster;
  if (subject === undefined) return [...getNoLeaderProblems(cluster), ...problems];
  if (typeof subject === "string") return problems.filter(({ about }) => about.id === subject);
  if ("volume" in subject)
    return problems.filter(({ volumes }) => volumes?.some((source) => matchesSource(source, subject.volume)));
  if ("stack" in subject)
    return problems.filter(
      ({ about }) => (about.kind === "stack" ? about.id : tables.service.get(about.id)?.stack) === subject.stack,
    );
  const ids = new Set(subject);
  return problems.filter(({ about }) => ids.has(about.id));
}

/** Returns the IDs of the services that a rotation to this version of a secret or config has not updated. */
export function listUnrotatedServices(
  { problems }: Cluster,
  kind: "secret" | "config",
  name: string,
): readonly string[] {
  return problems.flatMap(({ about, action }) =>
    action?.kind === "rotation" && action.of === kind && action.name === name ? about.id : [],
  );
}

/** Among problems of the same level, prefers a problem of the object itself to a problem of its backups, for example. */
export function findWorstProblem({ problems }: Cluster, id: string): Problem | undefined {
  const own = problems.filter(({ about }) => about.id === id);
  return own.find(({ level, state }) => level === own[0]?.level && state !== undefined) ?? own[0];
}

const topicNames = { alerts: "alert", backups: "backup", routes: "route", volumes: "volume" } as const;

/** Returns the text for the badge of the object that has the problem. */
export function getProblemState({ state, level, topic }: Problem): string {
  const noun = level === "error" ? "problem" : "warning";
  return state ?? (topic === undefined ? noun : `${topicNames[topic]} ${noun}`);
}

export function getProblemTone({ level }: Problem): Tone {
  return level === "error" ? "bad" : "busy";
}

/** Returns the "no leader" problem. It is created in the browser, because the cluster state cannot record it. */
function getNoLeaderProblems({ leaderless }: Cluster): readonly Problem[] {
  if (leaderless === undefined) return [];
  return [
    {
      id: "leader",
      level: "error",
      about: { kind: "swarm", id: "", name: "managers" },
      title: "The cluster has no leader, so this page may be out of date",
      cause: `${leaderless.reason} On each manager, run:`,
      since: leaderless.since,
      command: "systemctl status skeind",
    },
  ];
}
