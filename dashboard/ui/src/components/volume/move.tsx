import { ArrowRightLeft, LoaderCircle } from "lucide-react";
import { type ReactNode, useState } from "react";
import { formatSeconds, formatWaitTime } from "../../../../../base/duration.ts";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { ServiceMove, VolumeCopy } from "../../../../../model/api/volume-responses.ts";
import { getSortedNodes } from "../../data/derive.ts";
import { useCluster } from "../../data/live.ts";
import { sendChange } from "../../data/refresh.ts";
import { Action } from "../action.tsx";
import { formatBytes } from "../format.ts";
import { NumberField, SelectField } from "../ui/form.tsx";
import { Banner, formatCommand } from "./shared.tsx";
import { isOutdatedCopy } from "./volumes.ts";

export function getMovePath({ id }: LiveService): `/skein/v1/services/${string}/move` {
  return `/skein/v1/services/${id}/move`;
}

/** `sources` are the volume's current copies. */
export function MoveAction({
  service,
  sources,
}: {
  readonly service: LiveService;
  readonly sources: readonly VolumeCopy[];
}): ReactNode {
  const cluster = useCluster();
  const [nodeId, setNodeId] = useState("");
  const [slot, setSlot] = useState("");
  if (sources.every(isOutdatedCopy)) return undefined;
  const targets = getSortedNodes(cluster).filter(
    ({ id, state, availability }) =>
      state === "ready" && availability === "active" && !sources.some(({ NodeID }) => NodeID === id),
  );
  const target = targets.find(({ id }) => id === nodeId) ?? targets[0];
  const hasReplicas = (service.replicas ?? 1) > 1;
  const taskIds = sources.flatMap(({ Tasks }) => Tasks.map(({ ID }) => ID));
  const tasks = taskIds
    .flatMap((id) => cluster.tables.task.get(id) ?? [])
    .filter((task) => task.service === service.id);
  const locations = tasks.map(
    (task) => `Replica ${task.slot} is on ${cluster.tables.node.get(task.node ?? "")?.name}.`,
  );
  const query = new URLSearchParams({ node: target?.id ?? "", ...(hasReplicas && { slot }) });
  return (
    <Action
      label="Move"
      title={`Move ${service.name} to another node`}
      icon={ArrowRightLeft}
      stack={service.stack}
      description="Moves the task together with all of its local volumes."
      command={formatCommand(
        "service move",
        service.name,
        "--to",
        target?.name ?? "NODE",
        hasReplicas && `--slot=${slot}`,
      )}
      isSubmitDisabled={target === undefined}
      onOpen={() => setSlot(`${tasks[0]?.slot ?? ""}`)}
      run={(signal) => sendChange(`${getMovePath(service)}?${query.toString()}`, { signal })}
    >
      {hasReplicas && (
        <NumberField
          required
          min={1}
          label="Replica"
          rejects={/\b(?:slot|replica) \d/i}
          hint={locations.join(" ")}
          value={slot}
          set={setSlot}
        />
      )}
      {target === undefined ? (
        <p className="error warning">No other node is ready and active. Add a node, or activate an existing node.</p>
      ) : (
        <SelectField
          label="Target node"
          value={target.id}
          set={setNodeId}
          options={targets.map(({ id, name }) => ({ value: id, label: name }))}
        />
      )}
      <ul className="effects">
        <li>The task keeps running while most of the data is copied.</li>
        <li>The task then stops while the final changes are copied, and starts on the target node.</li>
        <li>
          If the move fails, the task continues on its current node. After a successful move, the old copy is kept for
          seven days by default.
        </li>
      </ul>
    </Action>
  );
}

export function MoveProgress({
  service,
  move,
}: {
  readonly service: LiveService;
  readonly move: ServiceMove;
}): ReactNode {
  const { From, To = "another node", State, Progress } = move;
  const cancel = (
    <Action
      label="Cancel move"
      stack={service.stack}
      description={
        State === "starting"
          ? `Stops the task on ${To}, and returns it to ${From} with its data.`
          : `Cancels the move, and deletes the data that ${To} has received. A task that has already stopped starts again on ${From}.`
      }
      command={formatCommand("service move --cancel", service.name)}
      run={(signal) => sendChange(getMovePath(service), { method: "DELETE", signal })}
    />
  );
  const isMeasurable = State === "copying" && Progress !== undefined && Progress.PassSize > 0;
  return (
    <Banner
      tone="busy"
      icon={LoaderCircle}
      title={State === "returning" ? `Returning from ${To} to ${From}` : `Moving from ${From} to ${To}`}
      actions={State !== "returning" && cancel}
    >
      <p>{describeProgress(move)}</p>
      <progress
        aria-label="Progress"
        max={Progress?.PassSize || 1}
        value={isMeasurable ? Progress.PassDone : undefined}
      />
    </Banner>
  );
}

function describeProgress({ State, From, To, Progress }: ServiceMove): string {
  if (State === "starting") return `Starting the task on ${To}.`;
  if (State === "returning") return `The task did not start on ${To}. Returning it to ${From} with its data.`;
  if (State === "switching") return "Stopping the task and copying the last changes.";
  if (Progress === undefined) return "Checking the volumes and the target node.";
  const { Size, Pass, PassSize, PassDone, ExpectedCopyMs, FullCopyMs } = Progress;
  if (Pass === 0) return `Preparing ${To} to receive ${formatBytes(Size)} and pulling the image.`;
  const worstCase =
    FullCopyMs === undefined ? "" : ` (about ${formatWaitTime(FullCopyMs)} if the shutdown changes all files)`;
  const estimate =
    ExpectedCopyMs === undefined
      ? ""
      : ` The expected downtime is ${formatSeconds(ExpectedCopyMs)}${worstCase} plus the time to restart the task.`;
  return `Pass ${Pass}: ${formatBytes(Math.min(PassDone, PassSize))} of ${formatBytes(PassSize)} copied.${estimate}`;
}
