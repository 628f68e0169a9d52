import type { ReactNode } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import type { NodeUsageSummary } from "../../../../../model/usage/usage.ts";
import { formatBytes, formatPercent } from "../format.ts";
import "./usage.css";

/** Shows a node's CPU, memory and disk usage. Keeps its size without data, to avoid layout shifts. */
export function Gauges({
  node,
  usage,
}: {
  readonly node: LiveNode;
  readonly usage: NodeUsageSummary | undefined;
}): ReactNode {
  return (
    <dl className="gauges">
      <Gauge name="CPU" used={usage?.cpu} total={node.cpus} text={(cores) => cores.toFixed(1)} />
      <Gauge name="Memory" used={usage?.memory} total={node.memory} text={formatBytes} />
      <Gauge name="Disk" used={usage?.disk} total={usage?.diskSize ?? 0} text={formatBytes} />
    </dl>
  );
}

interface GaugeProps {
  readonly name: string;
  readonly used: number | undefined;
  readonly total: number;
  readonly text: (amount: number) => string;
}

function Gauge({ name, used, total, text }: GaugeProps): ReactNode {
  const isKnown = used !== undefined && total > 0;
  const share = isKnown ? Math.min(1, used / total) : 0;
  return (
    <div title={isKnown ? `${text(used)} of ${text(total)}` : "no data"}>
      <dt>{name}</dt>
      <dd className={share >= 0.9 ? "high" : undefined}>
        {isKnown ? formatPercent(share) : "–"}
        <i style={{ backgroundSize: `${share * 100}% 100%` }} />
      </dd>
    </div>
  );
}
