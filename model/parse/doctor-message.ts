import { type ProbeKind, type ProbeResult, probeKinds } from "../network/doctor.ts";
import { boundedString, choice, integer, list, objectSchema, readDocument } from "./schema.ts";

/* Parses the replies of nodes to `skein doctor`. Each function throws BAD_REQUEST on invalid input. */

const shortString = boundedString(1_000);
const kind = choice(...(Object.keys(probeKinds) as ProbeKind[])); // The cast is needed because Object.keys loses the key type.
export const probeResultSchema = objectSchema(
  {
    kind,
    /** The id of the node at the other end of the probe. */
    peer: shortString,
    /** The probe target in human-readable form: a port, an address or a name. */
    subject: shortString,
    /** The error, or absent if the probe succeeded. */
    failure: shortString,
  },
  { defaults: { kind: "mesh", subject: "" } },
);
const replySchema = objectSchema({ results: list(probeResultSchema, 500) }, { defaults: { results: [] } });
const timeSchema = objectSchema({ now: integer }, { defaults: { now: 0 } });

export function parseProbeResults(json: unknown): readonly ProbeResult[] {
  return readDocument(replySchema, json).results;
}

export function parseClockReply(json: unknown): { readonly now: number } {
  return readDocument(timeSchema, json);
}
