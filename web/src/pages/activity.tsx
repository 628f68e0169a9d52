import type { ReactNode } from "react";
import type { AuditedChange } from "../../../model/api/responses.ts";
import { useAnswer } from "../data/asked.ts";
import { keyOf, type SwarmEvent, useEvents } from "../data/events.ts";
import { useRole } from "../data/places.ts";
import { Ago, Badge, Heading, Waiting } from "../parts/common.tsx";
import { Table } from "../parts/table.tsx";
import { Tabs } from "../parts/tabs.tsx";
import { shortDigests } from "../parts/text.ts";

/** Shows the audit log to admins and cluster events to all users, newest first. */
export function ActivityPage({ tab }: { readonly tab: string }): ReactNode {
  const events = useEvents();
  const isAdmin = useRole("admin");
  return (
    <>
      <Heading>Activity</Heading>
      {isAdmin && <Tabs base="/activity" current={tab} names={{ changes: "Audit log", events: "Events" }} />}
      {isAdmin && tab === "changes" ? (
        <Changes version={events.find(({ Actor }) => "by" in Actor.Attributes)?.timeNano} />
      ) : (
        <Table
          columns={{ Age: "5.5rem", Event: "3fr", Details: "4fr", User: "1fr" }}
          rows={events}
          draw={drawEvent}
          empty="No recent events."
        />
      )}
    </>
  );
}

function Changes({ version }: { readonly version: unknown }): ReactNode {
  const { answer, error } = useAnswer<readonly AuditedChange[]>("/skein/v1/audit", version);
  if (answer === undefined) return <Waiting error={error} />;
  return (
    <Table
      columns={{ Age: "5.5rem", User: "1fr", Change: "4fr", Result: "3fr" }}
      rows={answer}
      draw={drawChange}
      empty="No changes have been recorded yet."
    />
  );
}

function drawChange({ Time, By, From, Asked, Details, Error: refusal, Count = 1 }: AuditedChange): ReactNode {
  return (
    <tr key={`${Time} ${By} ${Asked} ${Details}`}>
      <td className="soft">
        <Ago at={Date.parse(Time)} />
      </td>
      <td title={From}>{By}</td>
      <td className="said">
        {Asked} <span className="soft">{shortDigests(Details)}</span>
      </td>
      <td className="said">
        {refusal === undefined ? <Badge tone="good">succeeded</Badge> : <Badge tone="bad">rejected</Badge>} {refusal}{" "}
        {Count > 1 && <span className="soft">{Count} times</span>}
      </td>
    </tr>
  );
}

function drawEvent(event: SwarmEvent): ReactNode {
  const {
    Type,
    Action,
    Actor: { Attributes },
    timeNano,
  } = event;
  const changed = Object.keys(Attributes).flatMap((key) => /^(.*)\.new$/.exec(key)?.[1] ?? []);
  const details = changed.map(
    (key) => `${key} ${Attributes[`${key}.old`] || "none"} → ${Attributes[`${key}.new`] || "none"}`,
  );
  return (
    <tr key={keyOf(event)}>
      <td className="soft">
        <Ago at={timeNano / 1e6} />
      </td>
      <td>
        {Type} {Action} <b>{Attributes["name"]}</b>
      </td>
      <td className="soft">{shortDigests(details.join(", "))}</td>
      <td>{Attributes["by"]}</td>
    </tr>
  );
}
