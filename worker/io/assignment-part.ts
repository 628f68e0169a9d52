import type { AssignmentItem } from "../../model/task/assignment.ts";
import type { skein } from "../../proto/gen/skein.js";
import { v1 } from "../../proto/rpc.ts";
import type { AssignmentPart, AssignmentStep } from "../assignment-set.ts";

/** Parses an assignment message from the leader. Throws if it is malformed. */
export function partOf(message: skein.v1.AssignmentSet.$Properties): AssignmentPart {
  const { complete, last, shared, kept, payloadsFollow } = message;
  const groups = (shared ?? []).map((bytes) => stepOf(v1.AssignmentGroup.decode(bytes)));
  const steps = [...groups, stepOf(message)];
  return {
    complete: complete ?? false,
    last: last ?? false,
    kept: kept ?? [],
    payloadsFollow: payloadsFollow ?? false,
    steps,
  };
}

function stepOf({ put, drop }: skein.v1.AssignmentGroup.$Properties): AssignmentStep {
  return { put: (put ?? []).map(({ item }) => itemOf(item ?? new Uint8Array())), drop: drop ?? [] };
}

function itemOf(bytes: Uint8Array): AssignmentItem {
  return JSON.parse(Buffer.from(bytes).toString()) as AssignmentItem; // The cast is safe because the leader serialized the same type.
}
