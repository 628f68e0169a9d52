import type { ReactNode } from "react";
import { useSearchParams } from "wouter";
import { Heading } from "../components/common.tsx";
import { ServiceTable } from "../components/service/service-table.tsx";
import { getServiceRows } from "../data/derive.ts";
import { useCluster } from "../data/live.ts";

export function ServicesPage(): ReactNode {
  const rows = getServiceRows(useCluster());
  const [query, setQuery] = useSearchParams();
  const text = query.get("q") ?? "";
  const filterText = text.toLowerCase();
  const visibleRows = rows.filter(({ service }) =>
    `${service.name} ${service.image}`.toLowerCase().includes(filterText),
  );
  return (
    <>
      <Heading>Services</Heading>
      <input
        type="search"
        aria-label="Filter by name or image"
        placeholder="Filter by name or image"
        value={text}
        onChange={(event) => setQuery({ q: event.target.value }, { replace: true })}
      />
      {visibleRows.length === 0 && text !== "" ? (
        <p className="empty">No services match this filter.</p>
      ) : (
        <ServiceTable rows={visibleRows} />
      )}
    </>
  );
}
