import { type ReactNode, useEffect, useState } from "react";
import type { LiveNode } from "../../../../../model/api/live.ts";
import type { ServiceOutage } from "../../../../../model/api/responses.ts";
import { toSentence } from "../../data/error-text.ts";
import { useCluster } from "../../data/live.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { CommandLine } from "../common.tsx";
import { pluralize } from "../format.ts";
import { Callout } from "../resource/callout.tsx";
import { VolumeLinks } from "../volume/shared.tsx";
import { formatNodeArgument } from "./node-update.ts";

/** Simulates a failure of the node. The simulation is requested only when the section is expanded. */
export function Outage({ node }: { readonly node: LiveNode }): ReactNode {
  const [isOpen, setOpen] = useState(false);
  const { caller } = useCluster();
  if (caller?.role !== "admin") return undefined;
  return (
    <details className="card node-outage" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>What if {node.name} fails?</summary>
      {isOpen && <OutageImpact node={node} />}
      <CommandLine text={`skein node outage ${formatNodeArgument(node)}`} />
    </details>
  );
}

export function OutageImpact({
  node: { id, name },
  isDrain = false,
  onDowntime,
}: {
  readonly node: LiveNode;
  readonly isDrain?: boolean;
  /** Receives whether a task would stop without a replacement. */
  readonly onDowntime?: (hasDowntime: boolean) => void;
}): ReactNode {
  const { tables } = useCluster();
  const { data, error } = useFetch(`/skein/v1/nodes/${id}/outage?drain=${isDrain}`);
  const isGlobal = ({ ServiceID }: ServiceOutage): boolean =>
    tables.service.get(ServiceID)?.mode.startsWith("global") === true;
  const isStuck = (service: ServiceOutage): boolean => service.Reasons.length > 0 && !isGlobal(service);
  const stuck = data?.Services.filter(isStuck) ?? [];
  const hasDowntime = stuck.length > 0;
  useEffect(() => onDowntime?.(hasDowntime), [onDowntime, hasDowntime]);
  if (error !== "") return <p className="error">{error}</p>;
  if (data === undefined) return <p className="soft">Simulating…</p>;
  if (isDrain && data.Drain !== true)
    return <p className="soft">The leader's version does not support simulating a drain.</p>;
  const { Services, KeepsMajority } = data;
  const volumes = stuck
    .flatMap(({ ServiceID }) => tables.service.get(ServiceID)?.volumes ?? [])
    .filter((source) => !source.includes("{{"));
  return (
    <>
      {!KeepsMajority && (
        <p className="error">
          The managers would lose quorum. Running tasks would continue, but no changes or rescheduling would be possible
          until {name} returns.
        </p>
      )}
      {isDrain && hasDowntime && (
        <Callout level="blocked">
          Tasks of {stuck.map(({ ServiceName }) => ServiceName).join(", ")} stop, and stay stopped until {name} is
          active again.
          {volumes.length > 0 && (
            <>
              {" "}
              To avoid that, first move the data: <VolumeLinks names={volumes} />
            </>
          )}
        </Callout>
      )}
      {Services.length === 0 && <p>No service would lose a task.</p>}
      <ul className="consequences">
        {Services.toSorted((left, right) => Number(isStuck(right)) - Number(isStuck(left))).map((service) => (
          <li key={service.ServiceID} className={isStuck(service) ? "error" : undefined}>
            <b>{service.ServiceName}</b>:{" "}
            {isGlobal(service) ? "the task on this node would stop (global service)." : describeImpact(service)}
          </li>
        ))}
      </ul>
    </>
  );
}

function describeImpact({ Tasks, Moves, Reasons }: ServiceOutage): string {
  const movedTaskCount = Moves.reduce((sum, move) => sum + move.Tasks, 0);
  const unplacedTaskCount = Tasks - movedTaskCount;
  const destinations = Moves.map((move) =>
    Moves.length === 1 || move.Tasks === 1 ? move.Hostname : `${move.Hostname} (${move.Tasks})`,
  );
  const parts = [
    ...(movedTaskCount === 0 ? [] : [`${pluralize(movedTaskCount, "task")} would start on ${destinations.join(", ")}`]),
    ...(unplacedTaskCount === 0
      ? []
      : [`${pluralize(unplacedTaskCount, "task")} could not be scheduled: ${Reasons.join("; ")}`]),
  ];
  return toSentence(parts.join("; "));
}
