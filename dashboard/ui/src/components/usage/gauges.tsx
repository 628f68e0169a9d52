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
      <Meter label="CPU" used={usage?.cpu} total={node.cpus} text={(cores) => cores.toFixed(1)} />
      <Meter label="Memory" used={usage?.memory} total={node.memory} text={formatBytes} />
      <Meter label="Disk" used={usage?.disk} total={usage?.diskSize ?? 0} text={formatBytes} />
    </dl>
  );
}

interface MeterProps {
  readonly label: string;
  readonly used: number | undefined;
  readonly total: number;
  readonly text: (amount: number) => string;
}

/** A labeled usage bar. */
function Meter({ label, used, total, text }: MeterProps): ReactNode {
  const isKnown = used !== undefined && total > 0;
  const share = isKnown ? Math.min(1, used / total) : 0;
  return (
    <div title={isKnown ? `${text(used)} of ${text(total)}` : "no data"}>
      <dt>{label}</dt>
      <dd className={share >= 0.9 ? "high" : undefined}>
        {isKnown ? formatPercent(share) : "–"}
        <i style={{ backgroundSize: `${share * 100}% 100%` }} />
      </dd>
    </div>
  );
}
