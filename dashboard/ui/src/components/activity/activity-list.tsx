import { SearchX } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { compare } from "../../data/derive.ts";
import { toSentence } from "../../data/error-text.ts";
import { type Cluster, useClusterSelector } from "../../data/live.ts";
import { findObject } from "../../data/lookup.ts";
import { getNodePath, getResourcePath, getServicePath } from "../../data/navigation.ts";
import { getClusterTime } from "../../data/time.ts";
import { Badge, RelativeTime } from "../common.tsx";
import { type FilterOption, FilterRow, SelectFilter, TextFilter, TimeRangeFilter } from "../filter/filters.tsx";
import { resolveTimeRange } from "../filter/time-range.ts";
import { useUrlFilters } from "../filter/use-url-filters.ts";
import { Table } from "../table.tsx";
import { EmptyState } from "../ui/layout.tsx";
import { type ActivityEntry, type ActivityFilters, activityFilterNames, filterEntries } from "./entries.ts";
import "./activity.css";

const eventColumns = { Age: "6rem", User: "2.5fr", Event: "3fr", Details: "4fr" };
const auditColumns = { Age: "6rem", User: "2.5fr", Change: "3fr", Details: "4fr", Result: "8.5rem" };

interface ActivityListProps {
  readonly entries: readonly ActivityEntry[];
  /** Only audit log entries have a result. */
  readonly isAudit: boolean;
  /** Shown if there are no entries at all. */
  readonly empty: ReactNode;
}

/** Shows a list of audit log entries or events, with the filter controls above it. */
export function ActivityList({ entries, isAudit, empty }: ActivityListProps): ReactNode {
  const { filters, isFiltered, setFilters, clearFilters } = useUrlFilters(activityFilterNames);
  if (entries.length === 0) return empty;
  const range = resolveTimeRange(filters, getClusterTime());
  const rows = range.error === "" ? filterEntries(entries, filters, range) : [];
  const renderSelect = (name: keyof ActivityFilters, label: string, values: readonly string[]): ReactNode => (
    <SelectFilter
      label={label}
      allTitle={`All ${label.toLowerCase()}s`}
      options={toOptions(values)}
      value={filters[name]}
      onChange={(value) => setFilters({ [name]: value })}
    />
  );
  const noMatchesMessage = (
    <EmptyState icon={SearchX} title="No entries match the filters">
      Change or clear the filters to see more entries.
    </EmptyState>
  );
  return (
    <>
      <FilterRow label="Activity filters">
        <TextFilter label="Search activity" value={filters.q} onChange={(q) => setFilters({ q })} />
        {renderSelect(
          "user",
          "User",
          entries.map(({ user }) => user),
        )}
        {renderSelect(
          "action",
          "Action",
          entries.flatMap(({ kind, action }) => [kind, action]),
        )}
        {renderSelect(
          "stack",
          "Stack",
          entries.map(({ stack }) => stack),
        )}
        {renderSelect(
          "object",
          "Object",
          entries.map(({ object }) => object),
        )}
        {isAudit && renderSelect("outcome", "Result", ["accepted", "rejected"])}
        <TimeRangeFilter
          range={{ since: filters.since, until: filters.until }}
          allTitle="Any time"
          onChange={setFilters}
        />
      </FilterRow>
      {range.error !== "" && (
        <p className="error" role="alert">
          {range.error}
        </p>
      )}
      <div className="filter-row">
        <span className="soft" role="status">
          {isFiltered && `${rows.length} of `}
          {entries.length} {entries.length === 1 ? "entry" : "entries"}
        </span>
        {isFiltered && (
          <button type="button" className="quiet small" onClick={clearFilters}>
            Clear filters
          </button>
        )}
      </div>
      <Table
        columns={isAudit ? auditColumns : eventColumns}
        rows={rows}
        renderRow={(entry) => <Row key={entry.key} entry={entry} isAudit={isAudit} />}
        empty={noMatchesMessage}
      />
    </>
  );
}

function toOptions(values: readonly string[]): readonly FilterOption[] {
  const uniqueValues = [...new Set(values)].filter((value) => value !== "");
  return uniqueValues.sort(compare).map((value) => [value, value]);
}

function Row({ entry, isAudit }: { readonly entry: ActivityEntry; readonly isAudit: boolean }): ReactNode {
  const { at, user, from, action, object, details, error, count } = entry;
  const href = useClusterSelector((cluster) => getObjectPath(cluster, entry));
  return (
    <tr className="activity-row">
      <td className="soft">
        <RelativeTime at={at} />
      </td>
      <td title={from}>{user === "" ? <span className="soft">automatic</span> : <UserName name={user} />}</td>
      <td className="said">
        {action} {href === undefined ? <b>{object}</b> : <Link href={href}>{object}</Link>}
      </td>
      <td className="said">
        <div className="soft">{details}</div>
        {error !== "" && <span className="failure">{toSentence(error)}</span>}
        {count > 1 && <span className="soft"> ({count} times)</span>}
      </td>
      {isAudit && <td>{error === "" ? <Badge tone="good">accepted</Badge> : <Badge tone="bad">rejected</Badge>}</td>}
    </tr>
  );
}

/** The name of a session is GRANT:USER, which is too long for one line. */
function UserName({ name }: { readonly name: string }): ReactNode {
  const [, grant, user] = /^([^\s:]+):(.+)$/.exec(name) ?? [];
  if (user === undefined) return name;
  return (
    <>
      {user} <small className="soft activity-grant">as {grant}</small>
    </>
  );
}

/** Returns the path of the object's page, or undefined if the object no longer exists or has no page. */
function getObjectPath(cluster: Cluster, { kind, object }: ActivityEntry): string | undefined {
  if (kind !== "service" && kind !== "node" && kind !== "network" && kind !== "secret" && kind !== "config")
    return undefined;
  const found = findObject(cluster, kind, object);
  if (found === undefined) return undefined;
  if (kind === "service") return getServicePath(found);
  return kind === "node" ? getNodePath(found) : getResourcePath(kind, found);
}
