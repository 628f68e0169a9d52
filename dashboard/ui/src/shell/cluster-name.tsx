import { Pencil } from "lucide-react";
import { lazy, type ReactNode, useState } from "react";
import { Link } from "wouter";
import { LazyBoundary } from "../components/boundary.tsx";
import { Badge } from "../components/common.tsx";
import { getClusterHealth, getClusterName } from "../data/derive.ts";
import { useClusterSelector } from "../data/live.ts";
import { useRole } from "../data/navigation.ts";

const RenameDialog = lazy(async () => ({ default: (await import("./rename-dialog.tsx")).RenameDialog }));

/** Shows the cluster's name and health on every page. */
export function ClusterName(): ReactNode {
  const name = useClusterSelector(getClusterName);
  const tone = useClusterSelector((cluster) => getClusterHealth(cluster).tone);
  const label = useClusterSelector((cluster) => getClusterHealth(cluster).label);
  const isLoaded = useClusterSelector((cluster) => cluster.isLoaded);
  const isAdmin = useRole("admin");
  const [isRenaming, setRenaming] = useState(false);
  if (!isLoaded) return <div className="cluster-name" />;
  return (
    <div className="cluster-name">
      <b title={name}>{name}</b>
      {isAdmin && (
        <button
          type="button"
          className="quiet icon small"
          aria-label="Rename cluster"
          title="Rename cluster"
          onClick={() => setRenaming(true)}
        >
          <Pencil />
        </button>
      )}
      <Link href="/" aria-label={`Cluster health: ${label}`}>
        <Badge tone={tone}>{label}</Badge>
      </Link>
      {isRenaming && (
        <LazyBoundary isSilent>
          <RenameDialog onClose={() => setRenaming(false)} />
        </LazyBoundary>
      )}
    </div>
  );
}
