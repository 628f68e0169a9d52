import type { Clock } from "../../base/clock.ts";
import type { NodeId } from "../../base/id.ts";
import { isTerminal } from "../../model/task/task.ts";
import type { Dataplane } from "../dataplane.ts";
import { DataPath } from "./data-path.ts";
import { Disk } from "./disk.ts";
import type { Log } from "./log.ts";

export interface KeptTrafficOptions {
  readonly nodeId: NodeId;
  /** The folder of the worker that ran last. */
  readonly stateDir: string;
  readonly dataplane: Dataplane;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Connects this node's containers as its worker last knew it, without any part in the swarm. `managers` are the addresses that the worker
 * knew.
 */
export async function keepTraffic(
  options: KeptTrafficOptions,
): Promise<{ readonly managers: readonly string[]; readonly stop: () => Promise<void> }> {
  const { assignments, reports, managers } = await new Disk(options.stateDir, options.nodeId).load();
  const ended = new Set(reports.filter((report) => isTerminal({ status: report })).map(({ taskId }) => taskId));
  const living = [...assignments].filter(([, item]) => item.kind !== "task" || !ended.has(item.id));
  const abort = new AbortController();
  const path = new DataPath({ ...options, signal: abort.signal, onChange: () => undefined });
  // Nothing is remembered after a reboot. An empty set would wipe what containers use that the engine has started again.
  if (assignments.size > 0) path.set(new Map(living), 1);
  return {
    managers,
    stop: async () => {
      abort.abort(new Error("this node stops"));
      await path.idle();
    },
  };
}
