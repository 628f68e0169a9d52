import { History } from "lucide-react";
import type { ReactNode } from "react";
import { ActivityList } from "../components/activity/activity-list.tsx";
import { convertAuditEntry, convertEvent, isInformative } from "../components/activity/entries.ts";
import { LoadingOrError } from "../components/common.tsx";
import { Tabs } from "../components/tabs.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { type SwarmEvent, useEvents } from "../data/events.ts";
import { usePermission } from "../data/permission.ts";
import { usePolling } from "../data/use-polling.ts";

/** Shows the audit log to admins and cluster events to all users, newest first. */
export function ActivityPage({ tab }: { readonly tab: string }): ReactNode {
  const events = useEvents();
  const isAdmin = usePermission("admin");
  const isAudit = isAdmin && tab === "changes";
  const description = isAudit
    ? "Changes made by users, including rejected requests."
    : "Recent changes to services, nodes and other objects, including automatic changes.";
  const noEvents = (
    <EmptyState icon={History} title="No recent events">
      An event appears here when an object is created, updated or removed.
    </EmptyState>
  );
  return (
    <>
      <PageHeader title="Activity" description={description} />
      {isAdmin && <Tabs base="/activity" current={tab} names={{ changes: "Audit log", events: "Events" }} />}
      {isAudit ? (
        <AuditLog events={events} />
      ) : (
        <ActivityList entries={events.map(convertEvent).filter(isInformative)} isAudit={false} empty={noEvents} />
      )}
    </>
  );
}

/** The API returns the whole audit log, whose size is limited, so the filters apply to every stored entry. */
function AuditLog({ events }: { readonly events: readonly SwarmEvent[] }): ReactNode {
  // Refetch the audit log after each event that a user caused. Also poll, because rejected requests emit no event.
  const version = String(events.find(({ Actor }) => "by" in Actor.Attributes)?.timeNano);
  const { data, error } = usePolling("/skein/v1/audit", version);
  if (data === undefined) return <LoadingOrError error={error} />;
  const empty = (
    <EmptyState icon={History} title="No audit log entries yet">
      An entry appears here when a user changes the cluster through the dashboard, the CLI or the API.
    </EmptyState>
  );
  // The Events tab has the automatic changes.
  const entries = data.filter(({ Automatic }) => Automatic !== true).map(convertAuditEntry);
  return <ActivityList entries={entries} isAudit empty={empty} />;
}
