import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import { getServiceRows } from "../../data/derive.ts";
import { type Cluster, useCluster, useClusterSelector } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { ServiceTable } from "../service/service-table.tsx";
import { Card } from "../ui/layout.tsx";

const maxVisibleUsers = 4;

function isLimitedToStacks({ caller }: Cluster): boolean {
  return caller?.stacks !== undefined;
}

export function ServiceLinks({ services }: { readonly services: readonly LiveService[] }): ReactNode {
  const isLimited = useClusterSelector(isLimitedToStacks);
  return (
    <>
      {services.slice(0, maxVisibleUsers).map((service) => (
        <Link key={service.id} href={getServicePath(service)}>
          {service.name}
        </Link>
      ))}
      {services.length > maxVisibleUsers && <span className="soft">and {services.length - maxVisibleUsers} more</span>}
      {services.length === 0 && <span className="soft">{isLimited ? "none in your stacks" : "not in use"}</span>}
    </>
  );
}

export function UsedByCard({
  users,
  empty,
}: {
  readonly users: readonly LiveService[];
  readonly empty: string;
}): ReactNode {
  const cluster = useCluster();
  const note = isLimitedToStacks(cluster) ? "None in your stacks. Services of other stacks may use it." : empty;
  const rows = getServiceRows(cluster).filter(({ service }) => users.includes(service));
  return (
    <Card title="Used by">{rows.length === 0 ? <p className="soft">{note}</p> : <ServiceTable rows={rows} />}</Card>
  );
}
