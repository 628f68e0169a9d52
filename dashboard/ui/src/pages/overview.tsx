import { ArrowRight } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { NodeCards } from "../components/node/node-cards.tsx";
import { Tiles } from "../components/overview/tiles.tsx";
import { Problems } from "../components/problem/problems.tsx";
import { ServiceTable } from "../components/service/service-table.tsx";
import { PageHeader } from "../components/ui/layout.tsx";
import { getServiceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";

export function OverviewPage(): ReactNode {
  const cluster = useCluster();
  const rows = getServiceRows(cluster);
  return (
    <>
      <PageHeader title="Overview" />
      <Tiles cluster={cluster} rows={rows} />
      <Problems />
      <SectionTitle title="Nodes" href="/nodes" />
      <NodeCards />
      <SectionTitle title="Services" href="/services" />
      <ServiceTable rows={rows} />
    </>
  );
}

function SectionTitle({ title, href }: { readonly title: string; readonly href: string }): ReactNode {
  return (
    <div className="section-title">
      <h2>{title}</h2>
      <Link href={href}>
        All {title.toLowerCase()} <ArrowRight />
      </Link>
    </div>
  );
}
