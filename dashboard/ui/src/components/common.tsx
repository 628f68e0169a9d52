import { Check, Copy, SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import type { LiveTask } from "../../../../model/api/live.ts";
import type { Task } from "../../../../model/api/responses.ts";
import { isPreviewScope } from "../../../../model/shared/preview.ts";
import { useClusterSelector } from "../data/live.ts";
import { getNodePath, getStackPath } from "../data/navigation.ts";
import { useRelativeTime } from "../data/time.ts";
import { EmptyState } from "./ui/layout.tsx";

export type Tone = "good" | "busy" | "bad" | "off";

/** A colored status label. The text conveys the status on its own, for accessibility. */
export function Badge({ tone, children }: { readonly tone: Tone; readonly children: ReactNode }): ReactNode {
  return <span className={`badge ${tone}`}>{children}</span>;
}

export function getTaskTone({ state, isAway, isReady }: Pick<LiveTask, "state" | "isAway" | "isReady">): Tone {
  if (state === "failed" || state === "rejected" || state === "orphaned") return "bad";
  if (state === "shutdown") return "off";
  if (isAway) return "bad";
  return (state === "running" && isReady !== false) || state === "complete" ? "good" : "busy";
}

/**
 * Shows a task's state. The last reported state may still be "running" when the task is stopping or its node is down.
 */
export function TaskState({ task: { ID, Status, DesiredState } }: { readonly task: Task }): ReactNode {
  const isAway = useClusterSelector(({ tables }) => tables.task.get(ID)?.isAway === true);
  const { State: state } = Status;
  if (state === "running" && isAway) return <Badge tone="bad">unknown</Badge>;
  if (state === "running" && ["shutdown", "remove"].includes(DesiredState)) return <Badge tone="busy">stopping</Badge>;
  const isReady = Status.Checks?.Ready?.Passing;
  const label = isReady === undefined ? state : isReady ? "ready" : "not ready";
  const badge = <Badge tone={getTaskTone({ state, isAway, isReady })}>{label}</Badge>;
  if (Status.Checks?.Primary?.Passing !== true) return badge;
  return (
    <>
      {badge} <Badge tone="good">primary</Badge>
    </>
  );
}

/** Shows one small square per task, in slot order. */
export function TaskSquares({ tasks }: { readonly tasks: readonly LiveTask[] }): ReactNode {
  const visibleTasks = tasks.slice(0, 24);
  return (
    <span className="pips" aria-hidden="true">
      {visibleTasks.map((task) => (
        <i key={task.id} className={getTaskTone(task)} title={`${task.slot || task.node}: ${task.state}`} />
      ))}
      {tasks.length > visibleTasks.length && <em>+{tasks.length - visibleTasks.length}</em>}
    </span>
  );
}

/** Shows a relative time based on the cluster's clock, and updates it periodically. */
export function RelativeTime({ at }: { readonly at: number }): ReactNode {
  const text = useRelativeTime(at);
  const date = new Date(at);
  return (
    <time dateTime={date.toISOString()} title={date.toLocaleString()}>
      {text}
    </time>
  );
}

/** Shows a CLI command with a copy button. */
export function CommandLine({ text }: { readonly text: string }): ReactNode {
  return (
    <span className="command">
      <code>{text}</code>
      <CopyButton text={text} />
    </span>
  );
}

export function CopyButton({ text, label }: { readonly text: string; readonly label?: string }): ReactNode {
  const [copied, setCopied] = useState<string>();
  const copy = (): void => {
    navigator.clipboard.writeText(text).then(
      () => setCopied(text),
      () => undefined, // Clipboard access was denied. The user can still select the text.
    );
  };
  return (
    <button type="button" onClick={copy} aria-label={label ?? `Copy: ${text}`}>
      {copied === text ? <Check /> : <Copy />}
      {copied === text ? "Copied" : (label ?? "Copy")}
    </button>
  );
}

export function NodeLink({ id }: { readonly id: string | undefined }): ReactNode {
  const node = useClusterSelector(({ tables }) => tables.node.get(id ?? ""));
  return node === undefined ? (
    <span className="soft">unassigned</span>
  ) : (
    <Link href={getNodePath(node)} className="node" title={node.name}>
      {node.name}
    </Link>
  );
}

export function NotFound({ kind }: { readonly kind: string }): ReactNode {
  const action = (
    <Link href="/" className="button">
      Go to the overview
    </Link>
  );
  return (
    <EmptyState icon={SearchX} title={`This ${kind} does not exist or has been removed`} action={action}>
      Check the address, or press <kbd>/</kbd> to search the cluster.
    </EmptyState>
  );
}

export function StackLink({ name }: { readonly name: string }): ReactNode {
  // A scope such as "shop--*" stands for several stacks, and has no page.
  return name === "" || isPreviewScope(name) ? name : <Link href={getStackPath(name)}>{name}</Link>;
}

/** A placeholder for a pending or failed request. */
export function LoadingOrError({ error = "" }: { readonly error?: string }): ReactNode {
  return error === "" ? <p className="empty">Loading…</p> : <p className="error">{error}</p>;
}

/** A list of labeled values. Empty values are omitted. */
export function DetailList({ details }: { readonly details: Readonly<Record<string, ReactNode>> }): ReactNode {
  return (
    <dl className="facts">
      {Object.entries(details)
        .filter(([, value = ""]) => value !== "")
        .map(([title, value]) => (
          <div key={title}>
            <dt>{title}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}
