import { ChartLine } from "lucide-react";
import { lazy, type ReactNode, Suspense } from "react";
import { Link, useLocation, useSearch } from "wouter";
import type { Resources } from "../../../../../model/service/spec.ts";
import type { Span } from "../../../../../model/usage/usage.ts";
import { usePolling } from "../../data/use-polling.ts";
import { EmptyState } from "../ui/layout.tsx";
import type { ChartKind } from "./chart.tsx";
import { useThresholds } from "./thresholds.ts";
import "./usage.css";

const Chart = lazy(() => import("./chart.tsx").then((module) => ({ default: module.Chart })));

const taskCharts: readonly ChartKind[] = [
  { title: "CPU", unit: "cores", lines: [["cpu", "of a core"]] },
  { title: "Memory", unit: "bytes", lines: [["memory", "in use"]] },
  {
    title: "Network",
    unit: "rate",
    lines: [
      ["received", "received"],
      ["sent", "sent"],
    ],
  },
  {
    title: "Disk I/O",
    unit: "rate",
    lines: [
      ["written", "written"],
      ["read", "read"],
    ],
  },
];
const nodeCharts: readonly ChartKind[] = [
  ...taskCharts,
  { title: "Disk space", unit: "bytes", lines: [["disk", "in use"]] },
];
const stepLabels: Readonly<Record<Span, string>> = { hour: "minute", day: "15 minutes" };

interface UsageProps {
  readonly subject: "services" | "nodes" | "tasks";
  readonly id: string;
  /** The limits and reservations of one task. */
  readonly resources?: Resources | undefined;
  /** The number of running tasks. It is needed because a service's charts show the total usage of all its tasks. */
  readonly taskCount?: number;
}

/** Shows resource usage charts for a service, node or task over the last hour or day. */
export function Usage({ subject, id, resources, taskCount = 1 }: UsageProps): ReactNode {
  const [path] = useLocation();
  const span = new URLSearchParams(useSearch()).get("span") === "day" ? "day" : "hour";
  const { data, error } = usePolling(`/skein/v1/${subject}/${id}/usage?span=${span}`);
  const thresholds = useThresholds(subject === "nodes" ? id : undefined, resources, taskCount);
  const isEmpty = data?.steps.every((step) => step === null);
  const loadingMessage = <p className="empty">Loading…</p>;
  return (
    <div className={`usage of-${subject}`}>
      <div className="tools">
        <nav className="segments" aria-label="Time range">
          {Object.keys(stepLabels).map((item) => (
            <Link key={item} replace href={`${path}?span=${item}`} aria-current={item === span || undefined}>
              Last {item}
            </Link>
          ))}
        </nav>
        <span className="soft">
          Average per {stepLabels[span]}
          {subject === "services" && ", summed across all tasks"}
        </span>
      </div>
      {error !== "" && <p className="error">{error}</p>}
      {data === undefined && error === "" && loadingMessage}
      {isEmpty && (
        <EmptyState icon={ChartLine} title={`No usage data for the last ${span}`}>
          While tasks are running, a data point is added every {stepLabels[span]}.
        </EmptyState>
      )}
      {data !== undefined && !isEmpty && (
        <Suspense fallback={loadingMessage}>
          <div className="charts">
            {(subject === "nodes" ? nodeCharts : taskCharts).map((kind) => (
              <Chart key={kind.title} kind={kind} chart={data} thresholds={thresholds[kind.title]} />
            ))}
          </div>
        </Suspense>
      )}
    </div>
  );
}
