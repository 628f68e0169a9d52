import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { Problem } from "../../../../../model/api/live.ts";
import { type Cluster, useCluster, useClusterSelector } from "../../data/live.ts";
import { CommandLine, RelativeTime } from "../common.tsx";
import { pluralize } from "../format.ts";
import { RollBack } from "../service/update-steps.tsx";

/** Lists the current problems, or only those of the object with the ID `about`. Renders nothing if there are none. */
export function Problems({ about }: { readonly about?: string }): ReactNode {
  const cluster = useCluster();
  const all = [...getNoLeaderProblems(cluster), ...cluster.problems];
  const problems = all.filter((problem) => about === undefined || problem.about.id === about);
  return problems.length === 0 ? undefined : <ProblemList problems={problems} />;
}

/** Returns the "no leader" problem. It is created in the browser, because only a leader can report problems. */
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

const maxVisibleProblems = 6;

/** Shows only the first few problems by default, because one failed node can affect hundreds of services. */
function ProblemList({ problems }: { readonly problems: readonly Problem[] }): ReactNode {
  const [showsAll, setShowsAll] = useState(false);
  const hiddenProblemCount = problems.length - maxVisibleProblems;
  return (
    <>
      <ul className="problems">
        {(showsAll ? problems : problems.slice(0, maxVisibleProblems)).map((problem) => (
          <ProblemCard key={problem.id} problem={problem} />
        ))}
      </ul>
      {hiddenProblemCount > 0 && (
        <p>
          <button type="button" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
            {showsAll ? "Show fewer" : `Show ${pluralize(hiddenProblemCount, "more problem")}`}
          </button>
        </p>
      )}
    </>
  );
}

function ProblemCard({ problem }: { readonly problem: Problem }): ReactNode {
  const { about, level, title, cause, since, command } = problem;
  const isPaused = useClusterSelector(({ tables }) => tables.service.get(about.id)?.update?.state === "paused");
  const swarmHref = about.name === "access" ? "/access" : "/nodes";
  const href = about.kind === "swarm" ? swarmHref : `/${about.kind}s/${about.id}`;
  return (
    <li className={level}>
      <h3>
        <Link href={href}>{title}</Link>
      </h3>
      <span className="soft">
        for <RelativeTime at={since} />
      </span>
      <p className="said">{cause}</p>
      <div className="with-action">
        <CommandLine text={command} />
        {isPaused && <RollBack service={about} />}
      </div>
    </li>
  );
}
