import { CircleCheck } from "lucide-react";
import type { ReactNode } from "react";
import { Webhooks } from "../components/alert/webhooks.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { Card, EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { getClusterHealth } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";
import { selectProblems } from "../data/problems.ts";

export function AlertsPage(): ReactNode {
  const cluster = useCluster();
  const isAdmin = usePermission("admin");
  const hasNoProblems = selectProblems(cluster).length === 0;
  const { tone, label } = getClusterHealth(cluster);
  return (
    <>
      <PageHeader
        title="Alerts"
        description="Each webhook is notified when a problem has lasted for 30 seconds, and again when it is resolved."
      />
      {hasNoProblems && tone !== "good" && <p className="empty">{label}</p>}
      {tone === "good" && (
        <Card>
          <EmptyState icon={CircleCheck} title="No alerts are firing">
            Problems such as an unreachable node, a failing service or a failed backup appear here.
          </EmptyState>
        </Card>
      )}
      {!hasNoProblems && <h2>Firing</h2>}
      <Problems />
      {isAdmin && <Webhooks />}
      {!isAdmin && (
        <Card title="Webhooks">
          <p className="soft">
            Viewing and changing webhooks requires the admin role, because their URLs contain credentials.
          </p>
        </Card>
      )}
    </>
  );
}
