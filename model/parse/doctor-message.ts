import { type ProbeKind, type ProbeResult, probeKinds } from "../network/doctor.ts";
import { boundedString, choice, integer, list, objectSchema, readDocument } from "./schema.ts";

/* Parses the replies of nodes to `skein doctor`. Each function throws BAD_REQUEST on invalid input. */

const shortString = boundedString(1_000);
const kind = choice(...(Object.keys(probeKinds) as ProbeKind[])); // The cast is needed because Object.keys loses the key type.
const result = objectSchema<ProbeResult>(
  { kind, peer: shortString, subject: shortString, failure: shortString },
  { defaults: { kind: "mesh", subject: "" } },
);
const replySchema = objectSchema<{ results: readonly ProbeResult[] }>(
  { results: list(result, 500) },
  { defaults: { results: [] } },
);
const timeSchema = objectSchema<{ now: number }>({ now: integer }, { defaults: { now: 0 } });

export function parseProbeResults(json: unknown): readonly ProbeResult[] {
  return readDocument(replySchema, json).results;
}

export function parseClockReply(json: unknown): { readonly now: number } {
  return readDocument(timeSchema, json);
}
