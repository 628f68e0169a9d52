import { Boxes, Cpu, HardDrive, HeartPulse, type LucideIcon, MemoryStick, Server } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { getClusterHealth, isJob, type ServiceRow } from "../../data/derive.ts";
import type { Cluster } from "../../data/live.ts";
import { findWorstProblem } from "../../data/problems.ts";
import { usePolling } from "../../data/use-polling.ts";
import type { Tone } from "../common.tsx";
import { formatBytes, formatPercent, pluralize } from "../format.ts";
import { getServiceState } from "../service/service-state.ts";
import "./tiles.css";

/** Summarizes the cluster's health, capacity and usage. */
export function Tiles({
  cluster,
  rows,
}: {
  readonly cluster: Cluster;
  readonly rows: readonly ServiceRow[];
}): ReactNode {
  const health = getClusterHealth(cluster);
  // Without a leader, no manager notices a failure, so the last known states must not look fine.
  const isStale = cluster.leaderless !== undefined || cluster.disconnectedSince !== undefined;
  const nodes = [...cluster.tables.node.values()];
  const readyNodes = nodes.filter(({ state }) => state === "ready");
  const managers = nodes.filter(({ isManager }) => isManager).length;
  // Jobs and stopped services are not expected to run, so they are neither healthy nor unhealthy.
  const services = rows.filter(({ service }) => !isJob(service));
  const tones = services.map((row) => getServiceState(row, findWorstProblem(cluster, row.service.id))[0]);
  const idleCount = tones.filter((tone) => tone === "off").length;
  return (
    <ul className="tiles" aria-label="Cluster summary">
      <Tile
        icon={HeartPulse}
        title="Health"
        value={<span className={health.tone}>{health.label}</span>}
        parts={[[health.tone, 1]]}
      >
        {health.tone === "good"
          ? "No problems detected"
          : cluster.problems.length > 0
            ? describeAffectedObjects(cluster)
            : isStale
              ? "Data may be stale"
              : "Waiting for the leader"}
      </Tile>
      <Tile
        icon={Server}
        title="Nodes"
        href="/nodes"
        value={readyNodes.length}
        suffix={`of ${nodes.length} ready`}
        isStale={isStale}
        parts={[
          ["good", readyNodes.length],
          ["bad", nodes.length - readyNodes.length],
        ]}
      >
        {pluralize(managers, "manager")}, {pluralize(nodes.length - managers, "worker")}
      </Tile>
      <Tile
        icon={Boxes}
        title="Services"
        href="/services"
        value={tones.filter((tone) => tone === "good").length}
        suffix={`of ${services.length - idleCount} healthy`}
        isStale={isStale}
        parts={(["good", "busy", "bad"] as const).map((tone) => [tone, tones.filter((other) => other === tone).length])}
      >
        {pluralize(
          rows.reduce((sum, row) => sum + row.running, 0),
          "task",
        )}{" "}
        running
      </Tile>
      <UsageTiles cluster={cluster} />
    </ul>
  );
}

function describeAffectedObjects({ problems }: Cluster): string {
  const ids = (kind: string): number =>
    new Set(problems.filter(({ about }) => about.kind === kind).map(({ about }) => about.id)).size;
  const parts = ["service", "stack", "node"].filter((kind) => ids(kind) > 0).map((kind) => pluralize(ids(kind), kind));
  return parts.join(", ") || "Cluster-wide";
}

const resources = [
  {
    title: "CPU",
    icon: Cpu,
    used: "cpu",
    total: "cpus",
    text: (cores: number) => `${Number(cores.toFixed(1))}`,
    unit: " cores",
  },
  { title: "Memory", icon: MemoryStick, used: "memory", total: "memorySize", text: formatBytes, unit: "" },
  { title: "Disk", icon: HardDrive, used: "disk", total: "diskSize", text: formatBytes, unit: "" },
] as const;

function UsageTiles({ cluster }: { readonly cluster: Cluster }): ReactNode {
  const { data = [], error } = usePolling("/skein/v1/usage/nodes");
  // Include only nodes that have reported their usage. Otherwise, the other nodes' capacity would appear to be unused.
  const samples = (error === "" ? data : []).flatMap((usage) => {
    const node = cluster.tables.node.get(usage.id);
    return node?.state === "ready" ? [{ ...usage, cpus: node.cpus, memorySize: node.memory }] : [];
  });
  return resources.map(({ title, icon, text, unit, ...keys }) => {
    const used = samples.reduce((sum, sample) => sum + sample[keys.used], 0);
    const total = samples.reduce((sum, sample) => sum + sample[keys.total], 0);
    const share = total === 0 ? 0 : Math.min(1, used / total);
    const parts = [
      [share >= 0.9 ? "bad" : "used", share],
      ["free", 1 - share],
    ] as const;
    return (
      <Tile key={title} icon={icon} title={title} value={total === 0 ? "–" : formatPercent(share)} parts={parts}>
        {total === 0 ? "No usage data yet" : `${text(used)} of ${text(total)}${unit}`}
      </Tile>
    );
  });
}

interface TileProps {
  readonly icon: LucideIcon;
  readonly title: string;
  readonly href?: string;
  readonly value: ReactNode;
  readonly suffix?: string;
  readonly isStale?: boolean;
  /** The bar's segments, each with its relative size. */
  readonly parts: readonly (readonly [Tone | "used" | "free", number])[];
  readonly children: ReactNode;
}

function Tile({ icon: Icon, title, href, value, suffix, isStale, parts, children }: TileProps): ReactNode {
  const total = parts.reduce((sum, [, size]) => sum + size, 0);
  return (
    <li className="card">
      <div className="tile-title">
        {href === undefined ? (
          title
        ) : (
          <Link href={href} aria-label={`${title}: ${value} ${suffix}`}>
            {title}
          </Link>
        )}{" "}
        <Icon />
      </div>
      <div>
        <b className={isStale ? "soft" : undefined}>{value}</b> <small>{suffix}</small>
      </div>
      <div className="bar" aria-hidden="true">
        {!isStale &&
          parts.map(
            ([tone, size]) =>
              size > 0 && <i key={tone} className={tone} style={{ width: `${(size / total) * 100}%` }} />,
          )}
      </div>
      <small>{children}</small>
    </li>
  );
}
