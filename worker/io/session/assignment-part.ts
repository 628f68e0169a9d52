import type { AssignmentItem } from "../../../model/task/assignment.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { v1 } from "../../../proto/rpc.ts";
import type { AssignmentPart, AssignmentStep } from "../../assignment-set.ts";

/** Parses an assignment message from the leader. Throws if it is malformed. */
export function parseAssignmentPart(message: skein.v1.AssignmentSet.$Properties): AssignmentPart {
  const { complete, last, shared, kept, payloadsFollow } = message;
  const groups = (shared ?? []).map((bytes) => parseStep(v1.AssignmentGroup.decode(bytes)));
  const steps = [...groups, parseStep(message)];
  return {
    complete: complete ?? false,
    last: last ?? false,
    kept: kept ?? [],
    payloadsFollow: payloadsFollow ?? false,
    steps,
  };
}

function parseStep({ put, drop }: skein.v1.AssignmentGroup.$Properties): AssignmentStep {
  return { put: (put ?? []).map(({ item }) => parseItem(item ?? new Uint8Array())), drop: drop ?? [] };
}

function parseItem(bytes: Uint8Array): AssignmentItem {
  return JSON.parse(Buffer.from(bytes).toString()) as AssignmentItem; // The cast is safe because the leader serialized the same type.
}
