import { ChevronRight, CircleX, TriangleAlert } from "lucide-react";
import { lazy, type ReactNode, useId, useState } from "react";
import { Link } from "wouter";
import type { Problem } from "../../../../../model/api/live.ts";
import { toSentence } from "../../data/error-text.ts";
import { getProblemTone, type ProblemSubject, useProblems } from "../../data/problems.ts";
import { LazyBoundary } from "../boundary.tsx";
import { Badge, CommandLine, RelativeTime } from "../common.tsx";
import { pluralize } from "../format.ts";
import { getObjectPath, getProblemTarget, ProblemAction } from "./problem-action.tsx";
import "./problems.css";

const LogTail = lazy(async () => ({ default: (await import("./log-tail.tsx")).LogTail }));

/** Lists the problems of an object, or of the whole cluster. Renders nothing if there are none. */
export function Problems({ about }: { readonly about?: ProblemSubject }): ReactNode {
  const problems = useProblems(about) ?? [];
  return problems.length === 0 ? undefined : <ProblemList problems={problems} />;
}

/** Shows the number of an object's problems, linked to the page that repairs the worst. Without any, shows `children`. */
export function ProblemBadge({
  about,
  children,
}: {
  readonly about: ProblemSubject;
  readonly children?: ReactNode;
}): ReactNode {
  const problems = useProblems(about);
  const [worst] = problems ?? [];
  if (problems === undefined || worst === undefined) return problems && children;
  return (
    <LinkedBadge problem={worst}>
      {pluralize(problems.length, worst.level === "error" ? "problem" : "warning")}
    </LinkedBadge>
  );
}

/** Shows a state in the color of the problem that causes it, linked to the page that repairs the problem. */
export function LinkedBadge({
  problem,
  children,
}: {
  readonly problem: Problem;
  readonly children: ReactNode;
}): ReactNode {
  return (
    <Link className="problem-badge" href={getProblemTarget(problem).href} title={`${problem.title}: ${problem.cause}`}>
      <Badge tone={getProblemTone(problem)}>{children}</Badge>
    </Link>
  );
}

const maxVisibleProblems = 6;

/** Shows only the first few problems by default, because one failed node can affect hundreds of services. */
function ProblemList({ problems }: { readonly problems: readonly Problem[] }): ReactNode {
  const [showsAll, setShowsAll] = useState(false);
  const hiddenProblemCount = problems.length - maxVisibleProblems;
  return (
    <div className="problem-list">
      <ul aria-label="Problems">
        {(showsAll ? problems : problems.slice(0, maxVisibleProblems)).map((problem) => (
          <ProblemRow key={problem.id} problem={problem} />
        ))}
      </ul>
      {hiddenProblemCount > 0 && (
        <button type="button" className="quiet" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? "Show fewer" : `Show ${pluralize(hiddenProblemCount, "more problem")}`}
        </button>
      )}
    </div>
  );
}

/**
 * Matches a trailing phrase such as "On each manager, run:". A collapsed row hides the command, so the phrase would
 * make no sense there.
 */
const commandIntroduction = / (?:On|To check the result on) [^,]*, run:$/;

function ProblemRow({ problem }: { readonly problem: Problem }): ReactNode {
  const { level, title, cause, since, command, task } = problem;
  const [isExpanded, setExpanded] = useState(false);
  const detailsId = useId();
  const Icon = level === "error" ? CircleX : TriangleAlert;
  return (
    <li className="problem" data-level={level}>
      <div className="problem-summary">
        <Icon className="problem-level" role="img" aria-label={level === "error" ? "Error" : "Warning"} />
        <div className="problem-text">
          <Link href={getObjectPath(problem)} title={title}>
            {title}
          </Link>
          {!isExpanded && <span className="soft">{toSentence(cause.replace(commandIntroduction, ""))}</span>}
        </div>
        <span className="problem-age soft">
          <RelativeTime at={since} />
        </span>
        <div className="problem-action">
          <ProblemAction problem={problem} />
        </div>
        <button
          type="button"
          className="problem-toggle quiet icon small"
          aria-label={`Details: ${title}`}
          aria-expanded={isExpanded}
          aria-controls={isExpanded ? detailsId : undefined}
          onClick={() => setExpanded(!isExpanded)}
        >
          <ChevronRight />
        </button>
      </div>
      {isExpanded && (
        <div className="problem-details" id={detailsId}>
          <p className="said">{cause}</p>
          {task !== undefined && (
            <LazyBoundary>
              <LogTail task={task} />
            </LazyBoundary>
          )}
          <CommandLine text={command} />
        </div>
      )}
    </li>
  );
}
