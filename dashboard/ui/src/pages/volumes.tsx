import { HardDrive, SearchX } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { VolumeCopy } from "../../../../model/api/volume-responses.ts";
import { EmptyState, PageHeader } from "../components/ui/layout.tsx";
import { VolumeTable } from "../components/volume/volume-table.tsx";

export function VolumesPage(): ReactNode {
  const [query, setQuery] = useState("");
  const text = query.trim().toLowerCase();
  const matches = ({ Name, Hostname, Services }: VolumeCopy): boolean =>
    [Name, Hostname, ...Services].some((name) => name.toLowerCase().includes(text));
  const empty = (
    <EmptyState icon={HardDrive} title="No volumes yet">
      Mount a named volume in a service. The node that runs the first task creates the volume, and later tasks run on
      the same node.
    </EmptyState>
  );
  return (
    <>
      <PageHeader title="Volumes" description="Named volumes on all nodes. Each node has its own copy of a volume." />
      <div className="storage-page">
        <div className="tools">
          <input
            type="search"
            aria-label="Filter volumes"
            placeholder="Filter by name, node or service"
            value={query}
            onChange={({ target }) => setQuery(target.value)}
          />
        </div>
        <VolumeTable
          filter={matches}
          empty={text === "" ? empty : <EmptyState icon={SearchX} title="No volumes match the filter" />}
        />
      </div>
    </>
  );
}
