import type { NodeId } from "../../../../model/shared/id.ts";
import type { Standby } from "../../../../model/volume/standby.ts";
import {
  type StandbyOperation,
  type StandbyStep,
  standbyOperationChannel,
} from "../../../../model/volume/standby-protocol.ts";
import type { LeaderPort } from "../../../io/controller/controller.ts";
import { longOperationMs, runOperation, withDeadline } from "../../../io/controller/node-operations.ts";

/** Whether the node has a session, and its stored status shows that too. */
export function isConnected(port: LeaderPort, id: NodeId): boolean {
  return port.queryClientOf(id) !== undefined && port.view().node(id)?.status.state === "ready";
}

/** Runs one operation on a node. The response is not validated. */
export function runStep(
  port: LeaderPort,
  { id, volumes: names }: Pick<Standby, "id" | "volumes">,
  { nodeId, step }: { readonly nodeId: NodeId; readonly step: StandbyStep },
  signal: AbortSignal,
): Promise<unknown> {
  const operation: StandbyOperation = { ...step, id, names };
  // The first transfer of a large volume takes long. rsync has its own timeout for a transfer that has stalled.
  const ms = step.kind === "send" ? 24 * longOperationMs : longOperationMs;
  return withDeadline(port, nodeId, { ms, signal }, (deadline) =>
    runOperation(port, nodeId, { channel: standbyOperationChannel, operation }, deadline),
  );
}

/** Runs `work`, and aborts it as soon as a commit makes `findProblem` return a reason. */
export async function whileAllowed<Result>(
  port: LeaderPort,
  findProblem: () => string | undefined,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const stop = new AbortController();
  const check = (): void => {
    try {
      const problem = findProblem();
      if (problem !== undefined) stop.abort(new Error(problem));
    } catch (error) {
      stop.abort(error); // Abort instead of throwing, because this runs while a Raft entry is being applied.
    }
  };
  const stopListening = port.onCommit(check);
  try {
    check();
    stop.signal.throwIfAborted();
    return await work(AbortSignal.any([port.signal, stop.signal]));
  } catch (error) {
    throw stop.signal.reason ?? error;
  } finally {
    stopListening();
  }
}
