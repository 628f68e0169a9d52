import type { LucideIcon } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useClusterSelector } from "../../data/live.ts";
import { useNode, useService } from "../../data/lookup.ts";
import { getNodePath, getServicePath, getVolumePath } from "../../data/navigation.ts";
import { useRelativeTime } from "../../data/time.ts";
import type { Tone } from "../common.tsx";
import { quoteShellArgument } from "../format.ts";
import "./storage.css";

/* Small components that the pages for stacks, volumes, backups, images and routes have in common. */

/** Builds a `skein` command line from a fixed subcommand and untrusted arguments. Omits false and undefined arguments. */
export function formatCommand(subcommand: string, ...args: readonly (string | false | undefined)[]): string {
  return ["skein", subcommand, ...args.filter((arg) => typeof arg === "string").map(quoteShellArgument)].join(" ");
}

/** Shows an RFC 3339 time as "3 min ago" or "in 2 h". */
export function Timestamp({ at }: { readonly at: string }): ReactNode {
  const date = new Date(at);
  const span = useRelativeTime(date.getTime());
  // Allow five seconds of clock error, so that a recent event is not shown as being in the future.
  const isFuture = useClusterSelector(({ clockOffset }) => date.getTime() > Date.now() + clockOffset + 5_000);
  return (
    <time dateTime={at} title={date.toLocaleString()}>
      {isFuture ? `in ${span}` : `${span} ago`}
    </time>
  );
}

/** Links to services by name. A service that was removed is shown as text. */
export function ServiceLinks({ names }: { readonly names: readonly string[] }): ReactNode {
  if (names.length === 0) return <span className="soft">unused</span>;
  return (
    <span className="link-list">
      {names.slice(0, maxVisibleLinks).map((name) => (
        <ServiceName key={name} name={name} />
      ))}
      {names.length > maxVisibleLinks && (
        <span className="soft" title={names.slice(maxVisibleLinks).join(", ")}>
          and {names.length - maxVisibleLinks} more
        </span>
      )}
    </span>
  );
}

const maxVisibleLinks = 4;

function ServiceName({ name }: { readonly name: string }): ReactNode {
  const service = useService(name);
  return service === undefined ? <span>{name}</span> : <Link href={getServicePath(service)}>{name}</Link>;
}

export function VolumeLinks({ names }: { readonly names: readonly string[] }): ReactNode {
  return (
    <span className="link-list">
      {names.map((name) => (
        <Link key={name} href={getVolumePath(name)}>
          {name}
        </Link>
      ))}
    </span>
  );
}

/** Links to a node, or shows the last hostname of a node that was removed. */
export function HostLink({ id, hostname }: { readonly id: string; readonly hostname: string }): ReactNode {
  const node = useNode(id);
  return node === undefined ? <span>{hostname}</span> : <Link href={getNodePath(node)}>{node.name}</Link>;
}

/** Shows the errors of background requests above data that may therefore be outdated. */
export function RequestErrors({ errors }: { readonly errors: readonly string[] }): ReactNode {
  const messages = [...new Set(errors)].filter((message) => message !== "");
  return messages.length > 0 && <p className="said error">{messages.join("\n")}</p>;
}

interface BannerProps {
  readonly tone: Tone;
  readonly icon: LucideIcon;
  readonly title: string;
  readonly actions?: ReactNode;
  readonly children?: ReactNode;
}

/** Reports the progress or the result of an operation, or a problem that needs a decision. */
export function Banner({ tone, icon: Icon, title, actions, children }: BannerProps): ReactNode {
  return (
    <section className={`storage-banner is-${tone}`} aria-label={title}>
      <Icon />
      <div>
        <b role="status">{title}</b>
        {children}
      </div>
      <div className="actions">{actions}</div>
    </section>
  );
}

/** Whether an operation has ended so recently that its result is still shown. */
export function useIsRecent(endedAt: string | undefined): boolean {
  const endMs = Date.parse(endedAt ?? "");
  return useClusterSelector(({ clockOffset }) => Date.now() + clockOffset - endMs < 10 * 60_000);
}
