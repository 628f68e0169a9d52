import type { ReactNode } from "react";
import type { LiveNode } from "../../../model/api/live.ts";
import type { NodeUsageSummary } from "../../../model/usage/usage.ts";
import { bytes, percent } from "./amount.ts";
import "./usage.css";

/** Shows a node's CPU, memory and disk usage. Keeps its size without data, to avoid layout shifts. */
export function Gauges({
  node,
  use,
}: {
  readonly node: LiveNode;
  readonly use: NodeUsageSummary | undefined;
}): ReactNode {
  return (
    <dl className="gauges">
      <Gauge name="CPU" used={use?.cpu} all={node.cpus} text={(cores) => cores.toFixed(1)} />
      <Gauge name="Memory" used={use?.memory} all={node.memory} text={bytes} />
      <Gauge name="Disk" used={use?.disk} all={use?.diskSize ?? 0} text={bytes} />
    </dl>
  );
}

interface GaugeProps {
  readonly name: string;
  readonly used: number | undefined;
  readonly all: number;
  readonly text: (amount: number) => string;
}

function Gauge({ name, used, all, text }: GaugeProps): ReactNode {
  const isKnown = used !== undefined && all > 0;
  const share = isKnown ? Math.min(1, used / all) : 0;
  return (
    <div title={isKnown ? `${text(used)} of ${text(all)}` : "no data"}>
      <dt>{name}</dt>
      <dd className={share >= 0.9 ? "high" : undefined}>
        {isKnown ? percent(share) : "–"}
        <i style={{ backgroundSize: `${share * 100}% 100%` }} />
      </dd>
    </div>
  );
}
