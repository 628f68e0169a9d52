import type { ReactNode } from "react";
import { NodeCards } from "../components/node/node-cards.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { ServiceTable } from "../components/service/service-table.tsx";
import { PageHeader } from "../components/ui/layout.tsx";
import { getServiceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";

export function OverviewPage(): ReactNode {
  const rows = getServiceRows(useCluster());
  return (
    <>
      <PageHeader title="Overview" />
      <Problems />
      <h2>Nodes</h2>
      <NodeCards />
      <h2>Services</h2>
      <ServiceTable rows={rows} />
    </>
  );
}
