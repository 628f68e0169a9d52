import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { Problem } from "../../../../model/api/live.ts";
import { CommandLine, RelativeTime } from "../components/common.tsx";
import { pluralize } from "../components/format.ts";
import { NodeCards } from "../components/node/node-cards.tsx";
import { ServiceTable } from "../components/service/service-table.tsx";
import { RollBack } from "../components/service/update-steps.tsx";
import { getServiceRows } from "../data/derive.ts";
import { type Cluster, useCluster, useClusterSelector } from "../data/live.ts";

export function OverviewPage(): ReactNode {
  const cluster = useCluster();
  const rows = getServiceRows(cluster);
  const running = rows.reduce((sum, row) => sum + row.running, 0);
  const problems = [...getNoLeaderProblems(cluster), ...cluster.problems];
  return (
    <>
      <title>Overview · Skein</title>
      <h1 className="hidden">Overview</h1>
      <section aria-label="Problems">
        {problems.length === 0 ? (
          <p className="fine">
            <b>No problems detected.</b> {pluralize(rows.length, "service")} with {pluralize(running, "task")} on{" "}
            {pluralize(cluster.tables.node.size, "node")}.
          </p>
        ) : (
          <Problems problems={problems} />
        )}
      </section>
      <h2>Nodes</h2>
      <NodeCards />
      <h2>Services</h2>
      <ServiceTable rows={rows} />
    </>
  );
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
function Problems({ problems }: { readonly problems: readonly Problem[] }): ReactNode {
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
