import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LiveService } from "../../../../../model/api/live.ts";
import { getServiceRows } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { getServicePath } from "../../data/navigation.ts";
import { ServiceTable } from "../service/service-table.tsx";
import { Card } from "../ui/layout.tsx";

const maxVisibleUsers = 4;

export function ServiceLinks({ services }: { readonly services: readonly LiveService[] }): ReactNode {
  return (
    <>
      {services.slice(0, maxVisibleUsers).map((service) => (
        <Link key={service.id} href={getServicePath(service)}>
          {service.name}
        </Link>
      ))}
      {services.length > maxVisibleUsers && <span className="soft">and {services.length - maxVisibleUsers} more</span>}
      {services.length === 0 && <span className="soft">not in use</span>}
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
  const rows = getServiceRows(useCluster()).filter(({ service }) => users.includes(service));
  return (
    <Card title="Used by">{rows.length === 0 ? <p className="soft">{empty}</p> : <ServiceTable rows={rows} />}</Card>
  );
}
