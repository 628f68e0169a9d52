import { CircleCheck } from "lucide-react";
import type { ReactNode } from "react";
import { Webhooks } from "../components/alert/webhooks.tsx";
import { LoadingOrError } from "../components/common.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { Card, EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { useCluster } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";

export function AlertsPage(): ReactNode {
  const { problems, leaderless, isLoaded } = useCluster();
  const isAdmin = usePermission("admin");
  const hasNoProblems = problems.length === 0 && leaderless === undefined;
  return (
    <>
      <PageHeader
        title="Alerts"
        description="Each webhook is notified when a problem has lasted for 30 seconds, and again when it is resolved."
      />
      {!isLoaded && <LoadingOrError />}
      {isLoaded && hasNoProblems && (
        <Card>
          <EmptyState icon={CircleCheck} title="No alerts are firing">
            Problems such as an unreachable node, a failing service or a failed backup appear here.
          </EmptyState>
        </Card>
      )}
      {!hasNoProblems && <h2>Firing</h2>}
      <Problems />
      {isAdmin && <Webhooks />}
      {isLoaded && !isAdmin && (
        <Card title="Webhooks">
          <p className="soft">
            Viewing and changing webhooks requires the admin role, because their URLs contain credentials.
          </p>
        </Card>
      )}
    </>
  );
}
