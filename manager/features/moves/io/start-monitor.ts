import { sanitizeText } from "../../../../model/parse/node-message.ts";
import type { ServiceId } from "../../../../model/shared/id.ts";
import type { MoveStep } from "../../../../model/volume/move.ts";
import { findMove } from "../../../../model/volume/switch.ts";
import type { LeaderPort } from "../../../io/controller/controller.ts";
import { getNodeName } from "../../../io/controller/node-operations.ts";
import { getStartLimitsMs, getStartState } from "../move-start.ts";

const pollMs = 100;

/** Waits until the task has started on the target of a committed move. If it does not, the data is moved back. */
export async function monitorStart(port: LeaderPort, id: ServiceId, moveId: string): Promise<void> {
  const { view, clock, signal } = port;
  let last = { kind: "", since: 0 };
  for (;;) {
    const service = view().service(id);
    const move = findMove(view(), id);
    if (service === undefined || move?.phase !== "starting" || move.id !== moveId) return;
    const state = getStartState(view(), service, move);
    if (state.kind !== last.kind) last = { kind: state.kind, since: clock.monotonic() };
    if (clock.monotonic() - last.since >= getStartLimitsMs(service)[state.kind]) {
      const subject = `the task did not start on ${getNodeName(port, move.to)}`;
      const step: MoveStep =
        "reason" in state ? { kind: "fail", error: sanitizeText(`${subject}: ${state.reason}`) } : { kind: "confirm" };
      await port.submit({ kind: "advanceMove", id, moveId, step }, signal);
      return;
    }
    await clock.sleep(pollMs, signal);
  }
}
