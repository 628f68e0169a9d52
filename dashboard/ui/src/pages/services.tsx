import { Plus, SearchX } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { useUrlFilters } from "../components/filter/use-url-filters.ts";
import { getServiceState } from "../components/service/service-state.ts";
import { ServiceTable } from "../components/service/service-table.tsx";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { getServiceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";
import { usePermission } from "../data/permission.ts";
import { findWorstProblem } from "../data/problems.ts";

const states = {
  "": { label: "All states", tones: ["good", "busy", "bad", "off"] },
  healthy: { label: "Healthy", tones: ["good"] },
  attention: { label: "Needs attention", tones: ["busy", "bad"] },
  idle: { label: "Stopped or idle", tones: ["off"] },
};

export function ServicesPage(): ReactNode {
  const cluster = useCluster();
  const rows = getServiceRows(cluster);
  const mayCreate = usePermission("deploy");
  const { filters, setFilters, clearFilters } = useUrlFilters(["q", "state"]);
  const [state, { tones }] = Object.entries(states).find(([key]) => key === filters.state) ?? ["", states[""]];
  const text = filters.q;
  const visibleRows = rows.filter(
    (row) =>
      `${row.service.name} ${row.service.image}`.toLowerCase().includes(text.toLowerCase()) &&
      tones.includes(getServiceState(row, findWorstProblem(cluster, row.service.id))[0]),
  );
  const clearButton = (
    <button type="button" onClick={clearFilters}>
      Clear filters
    </button>
  );
  return (
    <>
      <PageHeader title="Services" description="A service runs replicas of a container image across the cluster.">
        {mayCreate && (
          <Link href="/services/new" className="button primary">
            <Plus /> Create service
          </Link>
        )}
      </PageHeader>
      {rows.length > 0 && (
        <div className="tools">
          <input
            type="search"
            aria-label="Filter by name or image"
            placeholder="Filter by name or image"
            value={text}
            onChange={({ target }) => setFilters({ q: target.value })}
          />
          <select aria-label="State" value={state} onChange={({ target }) => setFilters({ state: target.value })}>
            {Object.entries(states).map(([key, { label }]) => (
              <option key={key} value={key}>
                {label}
              </option>
            ))}
          </select>
        </div>
      )}
      {visibleRows.length === 0 && rows.length > 0 ? (
        <EmptyState icon={SearchX} title="No services match the filters" action={clearButton} />
      ) : (
        <ServiceTable rows={visibleRows} />
      )}
    </>
  );
}
