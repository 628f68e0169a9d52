import type { AuditedChange } from "../../../../../model/api/responses.ts";
import { stackLabel } from "../../../../../model/labels/affinity.ts";
import { getEventKey, type SwarmEvent } from "../../data/events.ts";
import { isInRange, type ResolvedRange } from "../filter/time-range.ts";
import { shortenDigests } from "../format.ts";

/** An audit log entry or a cluster event, in the form that the activity page filters and shows. */
export interface ActivityEntry {
  readonly key: string;
  readonly at: number;
  /** Empty for an automatic change by the managers. */
  readonly user: string;
  /** The client's address. */
  readonly from: string;
  /** The first word of `action`, such as "service". */
  readonly kind: string;
  /** The operation without its object, such as "service update". */
  readonly action: string;
  readonly object: string;
  readonly stack: string;
  readonly details: string;
  /** The reason for a rejection. Empty if the change was accepted. */
  readonly error: string;
  readonly count: number;
}

export const activityFilterNames = ["q", "user", "action", "stack", "object", "outcome", "since", "until"] as const;
export type ActivityFilters = Readonly<Record<(typeof activityFilterNames)[number], string>>;

export function convertAuditEntry(change: AuditedChange, index: number): ActivityEntry {
  const { kind, action, object } = parseOperation(change.Asked);
  return {
    key: `${change.Time} ${index}`,
    at: Date.parse(change.Time),
    user: change.By,
    from: change.From ?? "",
    kind,
    action,
    object,
    stack: change.Stack ?? "",
    details: shortenDigests(change.Details),
    error: change.Error ?? "",
    count: change.Count ?? 1,
  };
}

/**
 * Parses an operation such as "service update shop_web". A request that was denied before it was converted to a command
 * is logged as its method and path instead, such as "DELETE /services/web".
 */
function parseOperation(text: string): Pick<ActivityEntry, "kind" | "action" | "object"> {
  const [kind = "", ...words] = text.trim().split(" ");
  if (/^[A-Z]+$/.test(kind)) return { kind: "API", action: `API ${kind}`, object: words.join(" ") };
  const verbCount = kind === "port-forward" ? 0 : kind === "backup" && words[0] === "target" ? 2 : 1;
  const verbs = words.filter((word, index) => index < verbCount || word.startsWith("--"));
  const object = words.filter((word, index) => index >= verbCount && !word.startsWith("--")).join(" ");
  return { kind, action: [kind, ...verbs].join(" "), object };
}

const attributeTitles: Readonly<Record<string, string>> = { updatestate: "update state" };

export function convertEvent(event: SwarmEvent): ActivityEntry {
  const { Attributes } = event.Actor;
  const changedKeys = Object.keys(Attributes).flatMap((key) => /^(.*)\.new$/.exec(key)?.[1] ?? []);
  const details = changedKeys.map((key) => {
    const [before, after] = [Attributes[`${key}.old`] || "none", Attributes[`${key}.new`] || "none"];
    return `${attributeTitles[key] ?? key} ${before} → ${after}`;
  });
  return {
    key: getEventKey(event),
    at: event.timeNano / 1e6,
    user: Attributes["by"] ?? "",
    from: "",
    kind: event.Type,
    action: `${event.Type} ${event.Action}`,
    object: Attributes["name"] ?? "",
    stack: Attributes[stackLabel] ?? "",
    details: shortenDigests(details.join(", ")),
    error: "",
    count: 1,
  };
}

/** The managers update a service for their own records, for example twice for each run of a scheduled job. */
export function isInformative({ user, action, details }: ActivityEntry): boolean {
  return user !== "" || action !== "service update" || details !== "";
}

/** The `action` filter is either a kind ("service") or a whole action ("service update"). */
export function filterEntries(
  entries: readonly ActivityEntry[],
  filters: ActivityFilters,
  range: ResolvedRange,
): readonly ActivityEntry[] {
  const words = filters.q.toLowerCase().split(/\s+/);
  const matches = (filter: string, ...values: readonly string[]): boolean => filter === "" || values.includes(filter);
  return entries.filter((entry) => {
    const { user, from, action, object, details, error } = entry;
    const text = [user, from, action, object, details, error].join(" ").toLowerCase();
    return (
      matches(filters.user, user) &&
      matches(filters.action, entry.kind, action) &&
      matches(filters.stack, entry.stack) &&
      matches(filters.object, object) &&
      matches(filters.outcome, error === "" ? "accepted" : "rejected") &&
      isInRange(entry.at, range) &&
      words.every((word) => text.includes(word))
    );
  });
}
