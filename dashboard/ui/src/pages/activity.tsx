import type { ReactNode } from "react";
import type { AuditedChange } from "../../../../model/api/responses.ts";
import { Badge, Heading, LoadingOrError, RelativeTime } from "../components/common.tsx";
import { shortenDigests } from "../components/format.ts";
import { Table } from "../components/table.tsx";
import { Tabs } from "../components/tabs.tsx";
import { getEventKey, type SwarmEvent, useEvents } from "../data/events.ts";
import { useRole } from "../data/navigation.ts";
import { useFetch } from "../data/use-fetch.ts";

/** Shows the audit log to admins and cluster events to all users, newest first. */
export function ActivityPage({ tab }: { readonly tab: string }): ReactNode {
  const events = useEvents();
  const isAdmin = useRole("admin");
  return (
    <>
      <Heading>Activity</Heading>
      {isAdmin && <Tabs base="/activity" current={tab} names={{ changes: "Audit log", events: "Events" }} />}
      {isAdmin && tab === "changes" ? (
        <AuditLog version={events.find(({ Actor }) => "by" in Actor.Attributes)?.timeNano} />
      ) : (
        <Table
          columns={{ Age: "5.5rem", Event: "3fr", Details: "4fr", User: "1fr" }}
          rows={events}
          renderRow={renderEvent}
          empty="No recent events."
        />
      )}
    </>
  );
}

function AuditLog({ version }: { readonly version: unknown }): ReactNode {
  const { data, error } = useFetch<readonly AuditedChange[]>("/skein/v1/audit", version);
  if (data === undefined) return <LoadingOrError error={error} />;
  return (
    <Table
      columns={{ Age: "5.5rem", User: "1fr", Change: "4fr", Result: "3fr" }}
      rows={data}
      renderRow={renderAuditEntry}
      empty="No changes have been recorded yet."
    />
  );
}

function renderAuditEntry({ Time, By, From, Asked, Details, Error: rejection, Count = 1 }: AuditedChange): ReactNode {
  return (
    <tr key={`${Time} ${By} ${Asked} ${Details}`}>
      <td className="soft">
        <RelativeTime at={Date.parse(Time)} />
      </td>
      <td title={From}>{By}</td>
      <td className="said">
        {Asked} <span className="soft">{shortenDigests(Details)}</span>
      </td>
      <td className="said">
        {rejection === undefined ? <Badge tone="good">succeeded</Badge> : <Badge tone="bad">rejected</Badge>}{" "}
        {rejection} {Count > 1 && <span className="soft">{Count} times</span>}
      </td>
    </tr>
  );
}

function renderEvent(event: SwarmEvent): ReactNode {
  const {
    Type,
    Action,
    Actor: { Attributes },
    timeNano,
  } = event;
  const changedKeys = Object.keys(Attributes).flatMap((key) => /^(.*)\.new$/.exec(key)?.[1] ?? []);
  const details = changedKeys.map(
    (key) => `${key} ${Attributes[`${key}.old`] || "none"} → ${Attributes[`${key}.new`] || "none"}`,
  );
  return (
    <tr key={getEventKey(event)}>
      <td className="soft">
        <RelativeTime at={timeNano / 1e6} />
      </td>
      <td>
        {Type} {Action} <b>{Attributes["name"]}</b>
      </td>
      <td className="soft">{shortenDigests(details.join(", "))}</td>
      <td>{Attributes["by"]}</td>
    </tr>
  );
}
